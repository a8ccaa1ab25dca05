#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

/// The steps of colour correction. For float32 without gradients each is one pass on the CPU and
/// one launch on CUDA; everything else takes LibTorch's operators.
///
/// `cells` are `[C, h, w]`. `pixels` are `[C, s h, s w]`, and clamped to [0, 1] as they are read.
namespace oasis::frame_ops {

/// cells - the mean of each cell's pixels.
at::Tensor cell_errors(const at::Tensor& cells, const at::Tensor& pixels);

/// A 3x3 binomial filter with a dilation of `reach` on `[N, C, H, W]` or `[C, H, W]`; edges are
/// repeated.
at::Tensor binomial_blur(const at::Tensor& planes, std::int64_t reach);

/// pixels + the bilinear interpolation of cells, clamped to [0, 1] if `clamps`.
at::Tensor add_cells(const at::Tensor& cells, const at::Tensor& pixels, bool clamps);

}  // namespace oasis::frame_ops
