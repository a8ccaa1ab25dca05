#include "media/decode/skip_frames.h"

#include <algorithm>

#include "core/interrupt.h"
#include "core/progress.h"
#include "media/decode/stream_reader.h"

namespace oasis::media {

std::int64_t estimate_first_frame(const VideoInfo& info, const FrameRange& range) {
  const double by_time = std::clamp(range.first_second * info.frame_rate.value(), 0.0, 1e15);
  const std::int64_t first = std::max(range.first_frame, static_cast<std::int64_t>(by_time));
  return info.frame_count > 0 ? std::min(first, info.frame_count) : first;
}

std::int64_t seek_towards(VideoReader& reader, const FrameRange& range) {
  constexpr std::int64_t kShortestSeek = 50;  // Fewer frames are not worth opening the file again.
  if (estimate_first_frame(reader.info(), range) < kShortestSeek) return 0;
  auto* const stream = dynamic_cast<StreamReader*>(&reader);
  return stream != nullptr ? stream->skip_to_entry_point(range) : 0;
}

Frame skip_frames(VideoReader& reader, std::int64_t count) {
  std::int64_t skipped = seek_towards(reader, {.first_frame = count});
  Progress progress("skipping", "frames", count, skipped);
  Frame frame;
  for (; skipped < count && reader.skip(frame); progress.update(++skipped)) {
    throw_if_interrupted();
  }
  progress.finish_if_shown();
  return frame;
}

}  // namespace oasis::media
