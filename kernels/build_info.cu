#include "kernels/build_info.h"

#include <device_intrinsics.h>

namespace oasis::kernels {
namespace {

/// This kernel is never launched, only queried. It is compiled for the same architectures as every
/// other kernel.
OASIS_KERNEL(32) void probe_kernel() {}

}  // namespace

const char* build_id() { return OASIS_KERNEL_BUILD_ID; }

const char* compiled_architectures() { return OASIS_KERNEL_ARCHITECTURES; }

bool compiled_for_current_device() {
  cudaFuncAttributes attributes;
  const cudaError_t status =
      cudaFuncGetAttributes(&attributes, reinterpret_cast<const void*>(probe_kernel));
  if (status == cudaSuccess) return true;
  cudaGetLastError();  // clear the error, or LibTorch would report it after its next launch
  const bool no_usable_code =
      status == cudaErrorNoKernelImageForDevice || status == cudaErrorInvalidDeviceFunction ||
      status == cudaErrorUnsupportedPtxVersion || status == cudaErrorJitCompilerNotFound ||
      status == cudaErrorJitCompilationDisabled;
  if (!no_usable_code) require(status, "probe");
  return false;
}

}  // namespace oasis::kernels
