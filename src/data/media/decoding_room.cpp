#include "data/decoding_room.h"

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <system_error>

#include "core/memory.h"
#include "data/media/image_sequence.h"
#include "media/av_handles.h"
#include "media/file_kind.h"
#include "media/image/image_header.h"

namespace oasis::data {
namespace {

struct ReservedRam {
  std::mutex mutex;
  std::condition_variable freed;
  std::int64_t bytes = 0, limit = 0;
} reserved_ram;

/// Returns the pixels of a frame according to the clip's header, or 0 if it states none.
std::int64_t stated_pixels(const std::filesystem::path& clip) {
  if (std::error_code error; std::filesystem::is_directory(clip, error)) {
    const auto images = images_of(clip);
    return images.empty() ? 0 : stated_pixels(images.front());
  }
  if (media::is_image_file(clip)) {
    const media::PictureHeader header = media::read_picture_header(clip);
    return std::int64_t{header.width} * header.height;
  }
  const media::InputHandle file = media::open_input(clip.string());
  const int video = media::default_video_stream(*file);
  if (video < 0) return 0;
  const AVCodecParameters& stream = *file->streams[video]->codecpar;
  return std::int64_t{stream.width} * stream.height;
}

}  // namespace

DecodingRoom::DecodingRoom(const std::filesystem::path& clip)
    : bytes_(kDecodingBytesPerPixel * std::min<std::int64_t>(stated_pixels(clip), 1L << 40)) {
  ReservedRam& all = reserved_ram;
  std::unique_lock lock(all.mutex);
  all.freed.wait(lock, [&] { return all.bytes == 0 || all.bytes + bytes_ <= all.limit; });
  if (all.bytes == 0) all.limit = available_memory() / 2;
  all.bytes += bytes_;
}

DecodingRoom::~DecodingRoom() {
  const std::lock_guard lock(reserved_ram.mutex);
  reserved_ram.bytes -= bytes_;
  reserved_ram.freed.notify_all();
}

}  // namespace oasis::data
