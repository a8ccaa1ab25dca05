#pragma once

#include <cstdint>

#include "kernels/element.h"

namespace oasis::kernels {

/// out[r, c] = SiLU(y[c] / max(|y|, 1e-12) * sqrt(channels) * gain[c]) with y = x[r] + bias: the
/// bias that a convolution has left out, then the norm and activation of Wan2.1's VAE (`vae.py`,
/// RMS_norm), in fp32, rounded once. `x` and `out` are `[rows, channels]` and may be the same
/// array; `gain` and `bias` are `[channels]`, `bias` may be null; all have the type `element`.
/// Throws std::runtime_error unless channels are a multiple of 8 up to 768 and all arrays begin at
/// multiples of 16 bytes.
void norm_silu(Element element, const void* x, const void* bias, const void* gain,
               std::int64_t rows, int channels, void* out, Stream stream);

/// The gradient `dx` of `norm_silu` without a bias, from that of its result, `dy`. The same limits.
void norm_silu_backward(Element element, const void* dy, const void* x, const void* gain,
                        std::int64_t rows, int channels, void* dx, Stream stream);

}  // namespace oasis::kernels
