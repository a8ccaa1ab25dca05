#include "media/decode/field_kind.h"

#include <fmt/format.h>

#include <algorithm>
#include <new>
#include <regex>
#include <utility>
#include <vector>

#include "media/av_versions.h"
#include "media/decode/stream_reader.h"
#include "media/stream_address.h"

namespace oasis::media {
namespace {

constexpr int kPlaces = 5;
constexpr std::size_t kFramesPerSample = 25;

/// Counts how FFmpeg's `idet` filter classified a set of frames.
struct Findings {
  int frames = 0, whole = 0, top_first = 0, bottom_first = 0;
  int repeated = 0;  ///< frames that repeat a field of the previous frame

  void add(const AnalysedFrame& frame) {
    ++frames;
    whole += frame.fields == FieldKind::whole;
    top_first += frame.fields == FieldKind::top_first;
    bottom_first += frame.fields == FieldKind::bottom_first;
    repeated += frame.repeated != 'n';
  }

  FieldKind kind(bool has_pulldown_rate) const {
    const int mixed = top_first + bottom_first;
    if (mixed + whole == 0) return FieldKind::still;
    // 3:2 pulldown repeats a field in two of every five frames.
    if (has_pulldown_rate && mixed > 0 && 4 * repeated >= frames) return FieldKind::film;
    if (10 * mixed < mixed + whole) return FieldKind::whole;
    return top_first >= bottom_first ? FieldKind::top_first : FieldKind::bottom_first;
  }
};

/// Decodes and analyses the next `kFramesPerSample` frames of `reader`.
std::deque<AnalysedFrame> analyse_sample(StreamReader& reader) {
  constexpr double kRepeatRatio = 3;  // the default of idet
  const VideoInfo& info = reader.info();
  FieldAnalysis analysis({to_av(info.time_base), to_av(info.frame_rate), {1, 1}}, kRepeatRatio);
  std::deque<AnalysedFrame> frames;
  while (frames.size() < kFramesPerSample) {
    const AVFrame* av_frame = reader.next_picture();
    if (av_frame == nullptr) {
      analysis.push(nullptr, frames);
      break;
    }
    FrameHandle copy(av_frame_clone(av_frame));
    if (!copy) throw std::bad_alloc();
    analysis.push(std::move(copy), frames);
  }
  return frames;
}

}  // namespace

FieldSample sample_fields(const std::string& path, bool marked) {
  FieldSample sample;
  if (is_pipe(path)) return sample;
  ReaderOptions options;
  options.quiet = true;
  options.allow_hdr = true;
  StreamReader reader(path, options);
  const VideoInfo& info = reader.info();
  Findings findings;
  std::vector<double> steps;
  for (int position = 0; position < kPlaces; ++position) {
    if (!reader.seek(info.duration_seconds * position / kPlaces)) break;
    std::int64_t before = AV_NOPTS_VALUE;
    for (const AnalysedFrame& frame : analyse_sample(reader)) {
      const bool counts = !marked || is_interlaced(*frame.frame);
      const std::int64_t pts = counts ? frame.frame->best_effort_timestamp : AV_NOPTS_VALUE;
      if (counts) findings.add(frame);
      sample.mixed |= !counts;
      if (before != AV_NOPTS_VALUE && pts > before) {
        steps.push_back(static_cast<double>(pts - before) * info.time_base.value());
      }
      before = pts;
    }
  }
  std::ranges::sort(steps);
  const double step = steps.empty() ? 1 / info.frame_rate.value() : steps[steps.size() / 2];
  sample.frame_rate = 1 / step;
  sample.kind = findings.kind(is_pulldown_step(step));
  return sample;
}

bool has_field_filter(const std::string& filters) {
  static const std::regex known(
      "(yadif|bwdif|w3fdif|estdif|nnedi|kerndeint|deinterlace|fieldmatch|pullup|detelecine|"
      "separatefields)");
  return std::regex_search(filters, known);
}

const char* describe_deinterlacing(FieldKind kind) {
  switch (kind) {
    case FieldKind::whole:
      return "the frames are progressive: there is nothing to deinterlace";
    case FieldKind::film:
      return "telecined film: inverse telecine restores its 24 frames per second (--deinterlace "
             "off disables this)";
    default:
      return "interlaced: each field becomes a frame (--deinterlace off disables this)";
  }
}

std::string field_filters(FieldKind kind, bool marked) {
  const char* order = kind == FieldKind::top_first      ? "tff"
                      : kind == FieldKind::bottom_first ? "bff"
                                                        : "auto";
  const char* which = marked ? "interlaced" : "all";
  if (kind != FieldKind::film) return fmt::format("bwdif=parity={}:deint={}", order, which);
  // Frames that remain combed after field matching are true interlaced video: bwdif handles them.
  return "fieldmatch=combmatch=full,bwdif=mode=send_frame:deint=interlaced,decimate";
}

}  // namespace oasis::media
