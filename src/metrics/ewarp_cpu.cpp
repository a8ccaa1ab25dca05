#include "metrics/ewarp_cpu.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>
#include <ATen/TensorOperators.h>

#include <algorithm>
#include <cstdint>

namespace oasis::metrics {
namespace {

/// Two neighbouring indices along an axis, and the weight of the second.
struct LinearTap {
  std::int64_t low, high;
  float weight;
};

/// Positions outside the axis take its nearest end, and NaN takes index 0.
LinearTap tap_at(float position, std::int64_t size) {
  const float inside = position > 0 ? std::min(position, static_cast<float>(size - 1)) : 0;
  const auto low = static_cast<std::int64_t>(inside);
  return {low, std::min(low + 1, size - 1), inside - static_cast<float>(low)};
}

/// Returns the sum of squared errors of row `y`, and writes its occlusion mask. `target` is
/// followed in memory by the frame that is warped onto it. The thresholds are those of
/// `ewarp_occlusion`.
template <typename Pixel>
double row_warp_error(const Pixel* target, const float* forward, const float* backward,
                      std::int64_t rows, std::int64_t cols, std::int64_t y, bool* occluded) {
  const std::int64_t plane = rows * cols;
  const auto squared = [](float dx, float dy) { return dx * dx + dy * dy; };
  const auto mix = [](float a, float b, float weight) { return a + weight * (b - a); };
  double sum = 0;
  for (std::int64_t x = 0; x < cols; ++x) {
    const std::int64_t i = y * cols + x;
    const float dx = forward[i], dy = forward[plane + i], length = squared(dx, dy);
    const LinearTap across = tap_at(static_cast<float>(x) + dx, cols);
    const LinearTap down = tap_at(static_cast<float>(y) + dy, rows);
    const auto warped = [&](const auto* image) {
      const auto *upper = image + down.low * cols, *lower = image + down.high * cols;
      return mix(mix(upper[across.low], upper[across.high], across.weight),
                 mix(lower[across.low], lower[across.high], across.weight), down.weight);
    };
    const auto slope_to = [&](std::int64_t j) {
      return squared(dx - forward[j], dy - forward[plane + j]);
    };
    const float slope =
        (x + 1 < cols ? slope_to(i + 1) : 0) + (y + 1 < rows ? slope_to(i + cols) : 0);
    const float back_x = warped(backward), back_y = warped(backward + plane);
    const bool inconsistent =
        squared(dx + back_x, dy + back_y) > 0.01F * (squared(back_x, back_y) + length) + 0.5F;
    occluded[x] = inconsistent || slope > 0.01F * length + 0.002F;
    if (occluded[x]) continue;
    for (std::int64_t c = 0; c < 3; ++c) {
      const double difference =
          warped(target + (3 + c) * plane) - static_cast<float>(target[c * plane + i]);
      sum += difference * difference;
    }
  }
  return sum;
}

}  // namespace

Ewarp ewarp_on_cpu(const at::Tensor& frames, const at::Tensor& forward,
                   const at::Tensor& backward) {
  const std::int64_t pairs = forward.size(0), rows = forward.size(2), cols = forward.size(3);
  const at::Tensor occluded = at::empty({pairs, rows, cols}, at::kBool);
  const at::Tensor errors = at::empty({pairs, rows}, at::kDouble),
                   valid = at::empty({pairs, rows}, at::kLong);
  const auto measure = [&](const auto* pixels, double range) {
    at::parallel_for(0, pairs * rows, /*grain_size=*/16, [&](std::int64_t begin, std::int64_t end) {
      for (std::int64_t row = begin; row < end; ++row) {
        const std::int64_t offset = row / rows * rows * cols;
        bool* mask = occluded.mutable_data_ptr<bool>() + row * cols;
        const double error = row_warp_error(
            pixels + 3 * offset, forward.const_data_ptr<float>() + 2 * offset,
            backward.const_data_ptr<float>() + 2 * offset, rows, cols, row % rows, mask);
        errors.mutable_data_ptr<double>()[row] = error / (range * range);
        valid.mutable_data_ptr<std::int64_t>()[row] = std::count(mask, mask + cols, false);
      }
    });
  };
  if (frames.scalar_type() == at::kByte) {
    measure(frames.const_data_ptr<std::uint8_t>(), 255);
  } else {
    measure(frames.const_data_ptr<float>(), 1);
  }
  return {errors.sum(1) / valid.sum(1).clamp_min(1), occluded};
}

}  // namespace oasis::metrics
