#pragma once

#include <c10/core/Device.h>

#include "nn/self_check/comparison.h"
#include "nn/self_check/cuda_kernel.h"

namespace oasis::frame_ops {

/// Like `nn::self_check::check_kernel`, but also covers the kernels of `frame_ops`.
nn::self_check::Deviation check_any_kernel(nn::CudaKernel kernel, c10::Device device);

}  // namespace oasis::frame_ops
