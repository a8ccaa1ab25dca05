#include "eval/metrics/ewarp_batch.h"

#include <algorithm>

namespace oasis::eval {

std::int64_t raft_batch_pairs(std::int64_t pixels) {
  constexpr std::int64_t max_pairs = 4, max_pixels = max_pairs * 1280 * 720;
  return std::clamp<std::int64_t>(max_pixels / pixels, 1, max_pairs);
}

std::int64_t dis_batch_pairs(std::int64_t pixels, int threads, std::int64_t available_bytes) {
  // This covers a pair's frame, its two flows, and OpenCV's buffers for both.
  constexpr std::int64_t bytes_per_pixel = 200;
  const std::int64_t fitting = available_bytes / 2 / (bytes_per_pixel * pixels);
  return std::max(raft_batch_pairs(pixels), std::min<std::int64_t>(threads / 2, fitting));
}

}  // namespace oasis::eval
