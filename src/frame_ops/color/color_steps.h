#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

/// The steps of colour correction. For float32 without gradients, each step is one pass on the CPU
/// or one kernel launch on CUDA; other tensors use LibTorch's operators.
///
/// `cells` is a low-resolution frame `[C, h, w]`, and `pixels` is a frame `[C, s h, s w]`, so each
/// cell covers s x s pixels. `pixels` is clamped to [0, 1] as it is read.
namespace oasis::frame_ops {

/// Returns each value of `cells` minus the mean of the pixels that the cell covers.
at::Tensor cell_errors(const at::Tensor& cells, const at::Tensor& pixels);

/// Applies a 3x3 binomial filter with a dilation of `reach` to `[N, C, H, W]` or `[C, H, W]`, with
/// replicate padding.
at::Tensor binomial_blur(const at::Tensor& planes, std::int64_t reach);

/// Returns `pixels` plus the bilinearly upscaled `cells`, clamped to [0, 1] if `clamps` is set.
at::Tensor add_cells(const at::Tensor& cells, const at::Tensor& pixels, bool clamps);

}  // namespace oasis::frame_ops
