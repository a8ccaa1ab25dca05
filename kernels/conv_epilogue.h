#pragma once

#include <cstdint>

#include "kernels/element.h"

namespace oasis::kernels {

/// In these formulas, y = sums + bias, and r is the residual (0 if there is none).
enum class EpilogueActivation {
  prelu,  ///< (y < 0 ? slope y : y) + r
  silu,   ///< silu(y) + r
  gate,   ///< (y + r) (sigmoid(y) - 1/2)
};

/// The operands of the bias, activation and residual that follow a channels-last convolution.
/// Arrays are `[pixels, channels]`, and each `*_stride` is the number of elements from one pixel to
/// the next. All have the type `element` unless noted.
struct ConvEpilogue {
  Element element = Element::f32;
  std::int64_t pixels = 0;
  int channels = 0;
  EpilogueActivation activation = EpilogueActivation::prelu;
  const void* sums = nullptr;    ///< the convolution's output, contiguous
  const void* bias = nullptr;    ///< `[channels]`, or null for no bias
  const void* slopes = nullptr;  ///< `[channels]`, or null to use `slope` for all channels
  float slope = 1.0f;
  bool float_out = false;          ///< if true, `residual` and `out` are fp32
  const void* residual = nullptr;  ///< optional
  std::int64_t residual_stride = 0;
  void* out = nullptr;  ///< may alias `sums` or `residual`
  std::int64_t out_stride = 0;
  void* again = nullptr;  ///< optional: a second copy of the result
  std::int64_t again_stride = 0;
};

/// Applies bias, activation and residual in one pass. Computes in fp32 and rounds once.
void conv_epilogue(const ConvEpilogue& problem, Stream stream);

}  // namespace oasis::kernels
