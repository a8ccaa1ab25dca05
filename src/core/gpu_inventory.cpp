#include "core/gpu_inventory.h"

#include <c10/util/Exception.h>
#include <fmt/format.h>
#include <torch/cuda.h>

#include "core/cuda_runtime.h"
#include "core/gpu_driver.h"

namespace oasis {
namespace {

/// Counts the GPUs, and captures the warning by which LibTorch reports a failure to initialise
/// CUDA. The warning's advice for Python users is cut off.
struct CudaStartup : c10::WarningHandler {
  CudaStartup() {
    const c10::WarningUtils::WarningHandlerGuard capture(this);
    gpus = static_cast<unsigned char>(torch::cuda::device_count());
  }

  void process(const c10::Warning& warning) override {
    error = warning.msg().substr(0, warning.msg().find_first_of('\n'));
    error = error.substr(0, error.find(". Please "));
  }

  int gpus = 0;
  std::string error;
};

const CudaStartup& cuda_startup() {
  static const CudaStartup startup;
  return startup;
}

}  // namespace

int gpu_count() { return cuda_startup().gpus; }

std::string missing_gpu_note() {
  if (gpu_count() > 0) return {};
  const std::string driver = nvidia_driver_version();
  if (driver.empty()) return explain_missing_gpu(driver, built_with_cuda(), cuda_startup().error);
  return explain_missing_gpu(driver, built_with_cuda(), cuda_startup().error,
                             driver_library_cuda_version(), nvidia_gpu_names());
}

std::string describe_gpu(c10::Device device) {
  const auto gpu = try_gpu_properties(device);
  if (!gpu) return device.str();
  return fmt::format("{} (compute capability {}.{}, {:.1f} GiB)", gpu->name, gpu->major, gpu->minor,
                     static_cast<double>(gpu->bytes) / (1 << 30));
}

}  // namespace oasis
