#include "data/media/seek_trial.h"

#include <functional>
#include <string_view>

namespace oasis::data {
namespace {

// Hashes a few rows of each plane. That is enough, because errors from a missing reference frame
// spread over the image.
std::size_t print_of(const media::NativeFrame& native) {
  std::size_t print = 0;
  const auto add = [&print](const void* plane, int height, std::ptrdiff_t stride, int row_bytes) {
    constexpr int rows = 16;
    for (int i = 0; i < rows && plane != nullptr; ++i) {
      const char* row = static_cast<const char*>(plane) + height * i / rows * stride;
      print = print * 31 + std::hash<std::string_view>()(std::string_view(row, row_bytes));
    }
  };
  for (int c = 0; c < 3; ++c) {
    if (const auto& yuv = native.yuv) {
      const int subsampling = c == 0 ? 1 : 2;
      add(yuv->planes[c], yuv->layout.height / subsampling, yuv->strides[c],
          yuv->layout.width / subsampling * yuv->layout.sample_bytes());
    } else {
      const int row_bytes = native.frame.width * int{sizeof(float)};
      add(native.frame.plane(c), native.frame.height, row_bytes, row_bytes);
    }
  }
  return print;
}

}  // namespace

void SeekTrial::add(const media::NativeFrame& frame) { prints_.push_back(print_of(frame)); }

bool SeekTrial::passes(media::RandomAccessReader& reader) const {
  constexpr std::size_t tried = 8;  // frames
  const std::vector<media::KeyFrame> keys = reader.key_frames();
  if (keys.empty()) return false;
  media::NativeFrame frame;
  for (const media::KeyFrame& key : {keys.back(), keys[keys.size() / 2]}) {
    const auto first = static_cast<std::size_t>(key.number);
    if (!reader.go_to(key.number)) return false;
    for (std::size_t i = first; i < std::min(first + tried, prints_.size()); ++i) {
      if (!reader.next(frame) || print_of(frame) != prints_[i]) return false;
    }
  }
  return true;
}

}  // namespace oasis::data
