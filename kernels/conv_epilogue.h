#pragma once

#include <cstdint>

#include "kernels/element.h"

namespace oasis::kernels {

/// With y = sums + bias, and r the residual or 0.
enum class EpilogueActivation {
  prelu,  ///< (y < 0 ? slope y : y) + r
  silu,   ///< silu(y) + r
  gate,   ///< (y + r) (sigmoid(y) - 1/2)
};

/// What follows a channels-last convolution. Arrays are `[pixels, channels]`, with the given number
/// of elements from pixel to pixel, and of the type `element` unless noted.
struct ConvEpilogue {
  Element element = Element::f32;
  std::int64_t pixels = 0;
  int channels = 0;
  EpilogueActivation activation = EpilogueActivation::prelu;
  const void* sums = nullptr;    ///< contiguous
  const void* bias = nullptr;    ///< `[channels]`; null: 0
  const void* slopes = nullptr;  ///< `[channels]`; null: `slope` for all
  float slope = 1.0f;
  bool float_out = false;          ///< `residual` and `out` are fp32
  const void* residual = nullptr;  ///< optional
  std::int64_t residual_stride = 0;
  void* out = nullptr;  ///< may be `sums` or `residual`
  std::int64_t out_stride = 0;
  void* again = nullptr;  ///< optional: a second copy of the result
  std::int64_t again_stride = 0;
};

/// Bias, activation and residual in one pass: in fp32, rounded once.
void conv_epilogue(const ConvEpilogue& problem, Stream stream);

}  // namespace oasis::kernels
