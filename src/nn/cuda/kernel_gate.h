#pragma once

#include <c10/core/Device.h>

#include <string>

#include "nn/custom_kernels.h"
#include "nn/self_check/comparison.h"

/// Decides once per GPU which custom kernels may run on it.
namespace oasis::nn {

/// The self-check function that a library supplies. It is passed in because the reference
/// implementations for `KernelGroup::frame` are in `frame_ops`, on which `nn` cannot depend.
struct KernelChecks {
  self_check::Deviation (*check)(CudaKernel kernel, c10::Device device);
  bool include_frame_kernels;
};

/// Implements `kernel_enabled` of custom_kernels.h. If `kernel` has no verdict yet, all kernels
/// that `checks` covers are checked together.
bool kernel_enabled(CudaKernel kernel, c10::Device device, const KernelChecks& checks);

/// Runs `checks` on `device` again, ignoring cached verdicts, and returns a one-line summary.
std::string recheck_kernels(c10::Device device, const KernelChecks& checks);

}  // namespace oasis::nn
