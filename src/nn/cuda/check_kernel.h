#pragma once

#include <c10/core/Device.h>

#include "nn/custom_kernels.h"
#include "nn/self_check/comparison.h"

namespace oasis::nn::self_check {

/// Runs the variants of `kernel` on `device` with small, fixed inputs in each dtype, and returns
/// the largest deviation from the float64 reference. Stops at the first dtype that fails. Kernels
/// of `KernelGroup::frame` are checked by `frame_ops::check_any_kernel` instead.
Deviation check_kernel(CudaKernel kernel, c10::Device device);

}  // namespace oasis::nn::self_check
