#pragma once

#include <cstdint>
#include <span>

namespace oasis::nn {

struct WeightedArray {
  const void* values;
  float factor;
  bool is_bf16 = false;  ///< otherwise, the values are float32
};

/// to[i] = the sum of factor * values[i] over the terms, in their order, for i < `count`, which is
/// a multiple of `lane_count`.
void weighted_sum(std::span<const WeightedArray> terms, std::int64_t count, float* to);

}  // namespace oasis::nn
