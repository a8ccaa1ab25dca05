#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

#include "frame_ops/temporal/stabilise.h"

/// Tensor wrappers of the CUDA kernels for optical flow and the stabiliser. The functions in
/// temporal/ document the arguments, and call these through custom_kernels.h.
namespace oasis::frame_ops {

/// Returns whether `fused_inverse_search` supports `here`: float32, and within its size limits.
bool flow_kernels_take(const at::Tensor& here);

at::Tensor fused_inverse_search(const at::Tensor& here, const at::Tensor& there, int reduction = 2);

at::Tensor fused_luma_pair(const at::Tensor& first, const at::Tensor& second, std::int64_t height,
                           std::int64_t width);

StabiliserHistory fused_stabilise(const StabiliserHistory& history, const at::Tensor& source,
                                  const at::Tensor& upscaled, const at::Tensor& motion);

}  // namespace oasis::frame_ops
