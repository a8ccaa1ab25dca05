#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

#include "nn/temporal/stabilise.h"

/// The kernels of optical flow and the stabiliser on tensors. Their callers in nn/temporal, whose
/// functions describe the arguments, first ask `kernel_enabled`.
namespace oasis::nn::temporal {

/// Whether `fused_inverse_search` takes such images: float32, of a size within its limits.
bool flow_kernels_take(const at::Tensor& here);

at::Tensor fused_inverse_search(const at::Tensor& here, const at::Tensor& there);

at::Tensor fused_luma_pair(const at::Tensor& first, const at::Tensor& second, std::int64_t height,
                           std::int64_t width);

StabiliserHistory fused_stabilise(const StabiliserHistory& history, const at::Tensor& source,
                                  const at::Tensor& upscaled, const at::Tensor& motion);

}  // namespace oasis::nn::temporal
