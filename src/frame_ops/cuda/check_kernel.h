#pragma once

#include <c10/core/Device.h>

#include "nn/cuda/trial.h"

namespace oasis::frame_ops {

using nn::self_check::Operand;
using nn::self_check::Trial;

/// The check of each kernel, which is defined beside the kernel's wrapper.
#define OASIS_ROW(name, group, backward) void check_##name(Trial& trial);
OASIS_FRAME_KERNELS(OASIS_ROW)
#undef OASIS_ROW

/// Like `nn::self_check::check_kernel`, but also covers the kernels of `frame_ops`.
nn::self_check::Deviation check_any_kernel(nn::CudaKernel kernel, c10::Device device);

}  // namespace oasis::frame_ops
