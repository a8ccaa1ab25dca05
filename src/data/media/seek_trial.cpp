#include "data/media/seek_trial.h"

#include <functional>
#include <string_view>

namespace oasis::data {
namespace {

// Hashes a few rows of each plane. That is enough, because errors from a missing reference frame
// spread over the image.
std::size_t print_of(const media::Frame& frame) {
  constexpr int rows = 16;
  std::size_t print = 0;
  for (int channel = 0; channel < 3; ++channel) {
    for (int i = 0; i < rows; ++i) {
      const auto offset = static_cast<std::ptrdiff_t>(frame.height * i / rows) * frame.width;
      const std::string_view row(reinterpret_cast<const char*>(frame.plane(channel) + offset),
                                 static_cast<std::size_t>(frame.width) * sizeof(float));
      print = print * 31 + std::hash<std::string_view>()(row);
    }
  }
  return print;
}

}  // namespace

void SeekTrial::add(const media::Frame& frame) { prints_.push_back(print_of(frame)); }

bool SeekTrial::passes(media::RandomAccessReader& reader) const {
  constexpr std::size_t tried = 8;  // frames
  const std::vector<media::KeyFrame> keys = reader.key_frames();
  if (keys.empty()) return false;
  media::Frame frame;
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
