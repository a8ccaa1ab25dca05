#pragma once

#include <c10/core/Device.h>

#include <string>

#include "nn/self_check/comparison.h"
#include "nn/self_check/cuda_kernel.h"

/// Decides once per GPU which custom kernels may run on it.
namespace oasis::nn {

/// How a library checks kernels. The references of `KernelGroup::frame` lie above `nn`.
struct KernelChecks {
  self_check::Deviation (*check)(CudaKernel kernel, c10::Device device);
  bool include_frame_kernels;
};

/// `kernel_enabled` of custom_kernels.h. If `kernel` has no verdict yet, all of `checks` get one.
bool kernel_enabled(CudaKernel kernel, c10::Device device, const KernelChecks& checks);

/// Repeats `checks` on `device` whatever is cached, and describes the result in one line.
std::string recheck_kernels(c10::Device device, const KernelChecks& checks);

}  // namespace oasis::nn
