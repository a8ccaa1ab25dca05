#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

#include "frame_ops/temporal/stabilise.h"

/// The functions of stabilise.h, implemented with LibTorch's operators for GPUs without the custom
/// kernels. In float64 they are the reference for the kernels' self-check.
namespace oasis::frame_ops {

at::Tensor luma_pair_by_operators(const at::Tensor& first, const at::Tensor& second,
                                  std::int64_t height, std::int64_t width);

StabiliserHistory stabilise_by_operators(const StabiliserHistory& history, const at::Tensor& source,
                                         const at::Tensor& upscaled, const at::Tensor& motion);

}  // namespace oasis::frame_ops
