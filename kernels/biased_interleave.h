#pragma once

#include <cstdint>

#include "kernels/element.h"

namespace oasis::kernels {

/// The result of a convolution that upsamples by 2: each pixel holds several output pixels, called
/// phases, side by side in its channels.
struct InterleaveShape {
  /// If true, the input is `[frames, rows, cols, 2, channels]`, and phase j of frame t is output
  /// frame 2t + j. If false, it is `[frames, rows + 1, cols + 1, 4, channels]`, and phase 2a + b at
  /// (y + a, x + b) is output pixel (2y + a, 2x + b).
  bool along_time;
  std::int64_t frames;
  std::int64_t rows;
  std::int64_t cols;
  int channels;
};

/// Adds `bias` `[phases, channels]` to `phases` in fp32, and writes each phase to its place in the
/// upsampled frames `out`. All arrays have the type `element`. Throws std::runtime_error unless
/// channels are a multiple of 8 up to 768 and all arrays are 16-byte aligned.
void biased_interleave(Element element, const void* phases, const void* bias,
                       const InterleaveShape& shape, void* out, Stream stream);

}  // namespace oasis::kernels
