#include "media/decode/prevailing_aspect.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <system_error>
#include <utility>
#include <vector>

#include "media/decode/display_aspect.h"
#include "media/decode/survey.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

std::vector<AspectSection> changing_aspects(const std::filesystem::path& input) {
  std::error_code error;
  if (input == "-" || !std::filesystem::is_regular_file(input, error)) return {};
  InputHandle file;
  try {
    file = open_input(input.string());
  } catch (const Error&) {
    return {};  // the video reader reports the error later
  }
  std::vector<AspectSection> sections = survey_file(input.string(), *file)->aspects;
  const int index = default_video_stream(*file);
  if (index < 0 || file->streams[index]->sample_aspect_ratio.num <= 0) return sections;
  // Muxers copy one of the bitstream's aspect ratios into the container. A container ratio that
  // matches none of them was set on purpose, and overrides them.
  const AVStream& stream = *file->streams[index];
  const AVRational stated = display_aspect_of(stream.sample_aspect_ratio, stream.codecpar->width,
                                              stream.codecpar->height);
  const bool is_copied = std::ranges::any_of(sections, [&](const AspectSection& section) {
    return is_same_aspect(section.aspect, stated);
  });
  if (!is_copied) sections.clear();
  return sections;
}

/// Where a range starts and ends, in seconds on the reader's clock.
std::pair<double, double> seconds_of_range(VideoReader& reader, const FrameRange& range) {
  const auto seconds = [&](std::int64_t pts) {
    return static_cast<double>(pts) * reader.info().time_base.value();
  };
  if (range.first_frame > 0 || range.end_frame != FrameRange{}.end_frame) {
    if (const auto span = RangedReader(reader, range).pts_range()) {
      return {seconds(span->begin), seconds(span->end)};
    }
  }
  const double zero = seconds(reader.info().start_pts);
  return {zero + range.first_second, zero + range.end_second};
}

}  // namespace

PrevailingAspect prevailing_aspect(const std::filesystem::path& input, ReaderOptions reading,
                                   const FrameRange& range) {
  const std::vector<AspectSection> sections = changing_aspects(input);
  if (sections.empty()) return {};
  reading.quiet = true;
  const auto [start, end] = seconds_of_range(*VideoReader::open(input, reading), range);
  std::map<std::pair<int, int>, double> seconds;  // the total duration of each aspect ratio
  AVRational at_start = sections.front().aspect;
  for (const AspectSection& section : sections) {
    if (section.start <= start) at_start = section.aspect;
    constexpr double kPartOfAFrame = 0.005;
    const double overlap = std::min(end, section.end) - std::max(start, section.start);
    if (overlap > kPartOfAFrame) seconds[{section.aspect.num, section.aspect.den}] += overlap;
  }
  if (seconds.empty()) return {from_av(at_start), {}};

  const auto most =
      std::ranges::max_element(seconds, {}, [](const auto& item) { return item.second; })->first;
  const AVRational chosen{most.first, most.second};
  AVRational other = chosen;
  double of_others = 0;
  for (const auto& [terms, time] : seconds) {
    if (is_same_aspect({terms.first, terms.second}, chosen)) continue;
    other = {terms.first, terms.second};
    of_others += time;
  }
  if (of_others == 0) return {from_av(chosen), {}};
  return {from_av(chosen),
          fmt::format("{}: the aspect ratio changes. Most frames are {}, so {:.1f} s in other "
                      "ratios, such as {}, are stretched to that; to keep their shape, upscale "
                      "them separately with --time",
                      input.string(), aspect_text(chosen), of_others, aspect_text(other))};
}

}  // namespace oasis::media
