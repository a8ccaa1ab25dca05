#include "media/decode/copied_range.h"

#include <cmath>
#include <cstdint>

#include "core/interrupt.h"
#include "media/decode/skip_frames.h"
#include "media/stream_address.h"

namespace oasis::media {

std::optional<PtsRange> copied_range(const std::filesystem::path& input, ReaderOptions reading,
                                     const FrameRange& range, const RangedReader& frames,
                                     const VideoInfo& info) {
  std::optional<PtsRange> span = frames.pts_range();
  const bool ends_by_count =
      range.end_frame != FrameRange{}.end_frame && !std::isfinite(range.end_second);
  const bool may_vary = info.variable_frame_rate || !info.filters.empty();
  if (!span || !ends_by_count || !may_vary || is_pipe(input)) return span;
  reading.quiet = true;
  const auto reader = VideoReader::open(input, reading);
  skip_frames(*reader, range.first_frame);
  Frame frame;
  for (std::int64_t index = range.first_frame; reader->skip(frame); ++index) {
    throw_if_interrupted();
    if (index == range.end_frame) return PtsRange{span->begin, frame.pts};
    if (frame.pts + frame.duration > span->end) span->end = frame.pts + frame.duration;
  }
  return span;
}

}  // namespace oasis::media
