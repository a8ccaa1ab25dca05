#include "data/media/open_videos.h"

#include <utility>

#include "data/media/look_at_file.h"

namespace oasis::data {
namespace {

std::int64_t start_before(const Clip& clip, std::int64_t number) {
  const media::KeyFrame* key = media::key_frame_before(clip.key_frames, number);
  return key == nullptr ? 0 : key->number;
}

}  // namespace

media::ReaderOptions clip_reading(bool allow_hdr, bool deinterlace) {
  media::ReaderOptions options;
  options.threads = 1;
  options.allow_hdr = allow_hdr;
  options.quiet = true;
  options.transparency = media::Transparency::on_black;
  if (deinterlace) options.deinterlace = media::Deinterlace::automatic;
  return options;
}

OpenVideos::Reader OpenVideos::take_nearest(const Clip& clip, std::int64_t first) {
  const std::lock_guard lock(mutex_);
  auto best = left_.end();
  std::int64_t nearest = start_before(clip, first);
  for (auto left = left_.begin(); left != left_.end(); ++left) {
    if (left->path != clip.path) continue;
    const std::int64_t number = left->reader->number();
    const bool before = number >= nearest && number <= first;
    if (before) nearest = number;
    // If the video is seekable, a reader at any other position still saves reopening the file.
    if (before || (best == left_.end() && !clip.key_frames.empty())) best = left;
  }
  if (best == left_.end()) return nullptr;
  Reader reader = std::move(best->reader);
  left_.erase(best);
  return reader;
}

OpenVideos::Reader OpenVideos::open_at(const Clip& clip, std::int64_t first) {
  Reader reader = take_nearest(clip, first);
  if (reader == nullptr) {
    media::ReaderOptions reading = clip_reading(/*allow_hdr=*/true, clip.deinterlace);
    reading.untagged_matrix = clip.untagged_matrix;
    reader = std::make_unique<media::RandomAccessReader>(clip.path, reading, clip.key_frames);
  }
  reader->go_to(first);
  return reader;
}

void OpenVideos::give_back(const Clip& clip, Reader reader) {
  // Frames; opening most files costs less than decoding this many.
  constexpr std::int64_t far = 300;
  constexpr std::size_t most = 4;  // readers; a decoder of large frames takes 100 MB or more
  const std::int64_t number = reader->number();
  if (clip.frames < kFilmFrames && number - start_before(clip, number) < far) return;
  const std::lock_guard lock(mutex_);
  left_.push_front({clip.path, std::move(reader)});
  if (left_.size() > most) left_.pop_back();
}

}  // namespace oasis::data
