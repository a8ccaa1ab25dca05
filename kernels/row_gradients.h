#pragma once

#include <cstdint>

#include "kernels/element.h"
#include "kernels/norm_rope.h"

/// The backward passes of `modulated_norm`, `norm_rope` and `gated_residual`, in fp32 and rounded
/// once. Rows are contiguous. All throw std::runtime_error unless channels are a multiple of 8 up
/// to 8192 and all arrays begin at multiples of 16 bytes.
///
/// The gradient of a weight `[channels]` is a sum over all rows. To keep it bitwise reproducible,
/// each block writes the partial sum of its own rows to a `*_parts` array
/// `[gradient_parts(rows), channels]`, which the caller reduces.
namespace oasis::kernels {

constexpr int kRowsPerGradientPart = 8;

constexpr std::int64_t gradient_parts(std::int64_t rows) {
  return (rows + kRowsPerGradientPart - 1) / kRowsPerGradientPart;
}

/// The backward pass of `modulated_norm` for an fp32 `x`. `dy` has the type `element`.
void modulated_norm_backward(Element element, const void* dy, const float* x, const float* gain,
                             std::int64_t rows, int channels, float eps, float* dx,
                             float* gain_parts, float* shift_parts, Stream stream);

/// The backward pass of `norm_rope` for one tensor (q or k). The head dim must be a multiple of 8.
/// `dy`, `x` and `dx` have the type `element`.
void norm_rope_backward(Element element, const void* dy, const void* x, const float* weight,
                        const NormRopeShape& shape, const float* rotations, void* dx,
                        float* weight_parts, Stream stream);

/// The backward pass of `gated_residual` for an fp32 residual stream, whose gradient is `d_sum`
/// itself. `y` and `dy` have the type `element`.
void gated_residual_backward(const float* d_sum, Element element, const void* y, const float* gate,
                             std::int64_t rows, int channels, void* dy, float* gate_parts,
                             Stream stream);

}  // namespace oasis::kernels
