#include "oasis/media/frame_range.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <regex>
#include <sstream>

#include "core/interrupt.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

constexpr double kEndless = 1e7;  ///< seconds; stands for "to the end" in a PtsRange

/// "75", "1:15.5", "0:01:15" in seconds.
double parse_seconds(const std::string& text) {
  double seconds = 0;
  std::istringstream parts(text);
  for (std::string part; std::getline(parts, part, ':');) seconds = 60 * seconds + std::stod(part);
  return seconds;
}

}  // namespace

FrameRange parse_frame_range(const std::string& text) {
  static const std::regex form(R"((\d{0,18}):(\d{0,18}))");
  FrameRange range;
  std::smatch sides;
  const bool good = std::regex_match(text, sides, form);
  if (good && sides.length(1) > 0) range.first_frame = std::stoll(sides[1]);
  if (good && sides.length(2) > 0) range.end_frame = std::stoll(sides[2]);
  if (good && range.first_frame < range.end_frame) return range;
  throw Error(ExitCode::usage, fmt::format("--frames: \"{}\" is not A:B with 0 <= A < B, for "
                                           "example 100:200",
                                           text));
}

FrameRange parse_time_range(const std::string& text) {
  const std::string time = R"((?:\d{1,9}:){0,2}(?:\d{1,9}\.?\d{0,9}|\.\d{1,9}))";
  static const std::regex form(fmt::format("({0})?-({0})?", time));
  FrameRange range;
  std::smatch sides;
  const bool good = std::regex_match(text, sides, form);
  if (good && sides.length(1) > 0) range.first_second = parse_seconds(sides[1]);
  if (good && sides.length(2) > 0) range.end_second = parse_seconds(sides[2]);
  if (good && range.first_second < range.end_second) return range;
  throw Error(ExitCode::usage, fmt::format("--time: \"{}\" is not A-B with A before B, for example "
                                           "1:05-1:20.5",
                                           text));
}

RangedReader::RangedReader(VideoReader& reader, const FrameRange& range)
    : reader_(reader), range_(range) {
  while (index_ < range_.first_frame ? reader_.skip(pending_) : reader_.next(pending_)) {
    throw_if_interrupted();
    if (index_ == 0) zero_pts_ = pending_.pts;
    const std::int64_t frame = index_++;
    if (!in_range(frame, seconds_of(pending_))) continue;
    has_pending_ = true;
    first_pts_ = pending_.pts;
    return;
  }
  throw Error(ExitCode::unreadable_input,
              index_ == 0 ? std::string("the input has no decodable frame")
                          : fmt::format("the requested range is outside the input: it has {} "
                                        "frames; choose another --frames or --time",
                                        index_));
}

bool RangedReader::in_range(std::int64_t frame, double seconds) const {
  return frame >= range_.first_frame && frame < range_.end_frame &&
         seconds >= range_.first_second && seconds < range_.end_second;
}

double RangedReader::seconds_of(const Frame& frame) const {
  return static_cast<double>(frame.pts - zero_pts_) * reader_.info().time_base.value();
}

bool RangedReader::next(Frame& frame) {
  if (has_pending_) {
    std::swap(frame, pending_);
    pending_ = {};
    has_pending_ = false;
    return true;
  }
  // The end is looked for before decoding where it can be: what lies behind it may be damaged.
  if (over_ || index_ >= range_.end_frame || !reader_.next(frame)) {
    over_ = true;
    return false;
  }
  over_ = !in_range(index_++, seconds_of(frame));
  return !over_;
}

std::int64_t RangedReader::expected_frames() const {
  const auto& info = reader_.info();
  std::int64_t total = info.frame_count;
  if (total == 0) total = std::llround(info.duration_seconds * info.frame_rate.value());
  const auto at = [&](double seconds) {
    return static_cast<std::int64_t>(
        std::ceil(std::min(seconds, kEndless) * info.frame_rate.value()));
  };
  const std::int64_t first = std::max(range_.first_frame, at(range_.first_second));
  std::int64_t end = std::min(range_.end_frame, at(range_.end_second));
  if (total > 0) end = std::min(end, total);
  if (total == 0 && end >= at(kEndless)) return 0;
  return std::max<std::int64_t>(0, end - first);
}

std::optional<PtsRange> RangedReader::pts_range() const {
  if (range_ == FrameRange{}) return std::nullopt;
  const auto& info = reader_.info();
  double seconds = kEndless;
  if (range_.end_frame != FrameRange{}.end_frame) {
    seconds = static_cast<double>(range_.end_frame - range_.first_frame) / info.frame_rate.value();
  }
  std::int64_t end =
      first_pts_ + std::llround(std::min(seconds, kEndless) / info.time_base.value());
  if (std::isfinite(range_.end_second)) {
    end = zero_pts_ + std::llround(range_.end_second / info.time_base.value());
  }
  return PtsRange{first_pts_, std::max(end, first_pts_ + 1)};
}

}  // namespace oasis::media
