#include "media/decode/spread_frames.h"

#include <utility>

#include "media/decode/stream_reader.h"

namespace oasis::media {
namespace {

using Clips = std::vector<std::vector<Frame>>;

/// Returns the midpoint of interval `i` when [0, 1] is divided into `count` equal intervals.
double position(int i, int count) { return (i + 0.5) / count; }

void add_clip(VideoReader& reader, int length, Clips& clips) {
  std::vector<Frame> clip;
  Frame frame;
  while (static_cast<int>(clip.size()) < length && reader.next(frame)) clip.push_back(frame);
  if (!clip.empty()) clips.push_back(std::move(clip));
}

Clips of_folder(const std::filesystem::path& path, int positions, int length,
                const ReaderOptions& options) {
  const auto reader = VideoReader::open(path, options);
  const auto files = static_cast<double>(reader->info().frame_count);
  Clips clips;
  Frame frame;
  std::int64_t next = 0;
  for (int i = 0; i < positions; ++i) {
    const auto wanted = static_cast<std::int64_t>(position(i, positions) * files);
    if (wanted < next) continue;
    for (; next < wanted; ++next) reader->skip(frame);
    add_clip(*reader, length, clips);
    next += length;
  }
  return clips;
}

}  // namespace

std::vector<std::vector<Frame>> spread_clips(const std::filesystem::path& path, int positions,
                                             int length, ReaderOptions options) {
  options.quiet = true;
  options.allow_hdr = true;
  if (std::filesystem::is_directory(path)) return of_folder(path, positions, length, options);
  Clips clips;
  if (!std::filesystem::is_regular_file(path)) return clips;
  StreamReader reader(path.string(), options);
  const double seconds = reader.info().duration_seconds;
  for (int i = 0; i < positions; ++i) {
    if (!reader.seek(position(i, positions) * seconds)) break;
    add_clip(reader, length, clips);
  }
  return clips;
}

std::vector<Frame> spread_frames(const std::filesystem::path& path, int positions,
                                 const ReaderOptions& options) {
  std::vector<Frame> frames;
  for (auto& clip : spread_clips(path, positions, 1, options)) {
    frames.push_back(std::move(clip.front()));
  }
  return frames;
}

}  // namespace oasis::media
