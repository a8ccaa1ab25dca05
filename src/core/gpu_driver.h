#pragma once

#include <chrono>
#include <string>

namespace oasis {

/// The oldest major version of NVIDIA's driver that runs CUDA 13.
constexpr int kOldestDriver = 580;

constexpr std::chrono::seconds kDriverQueryTimeout{5};
constexpr const char* kWslNvidiaSmi = "/usr/lib/wsl/lib/nvidia-smi";

/// The version of the installed NVIDIA driver, such as "580.65.06"; empty if there is none. Asks
/// `nvidia-smi`, for at most `timeout`, and then the kernel module. Needs no CUDA. `elsewhere`
/// is run if the PATH has no `nvidia-smi`: sudo and ssh may leave out the folder of WSL.
std::string nvidia_driver_version(std::chrono::milliseconds timeout = kDriverQueryTimeout,
                                  const std::string& elsewhere = kWslNvidiaSmi);

/// The names of the GPUs as `nvidia-smi` prints them, one per line; empty if it does not.
std::string nvidia_gpu_names();

/// The newest CUDA version that the driver library supports, such as 13000 for 13.0; 0 if it cannot
/// be loaded. With NVIDIA's compatibility package, the library is newer than the driver.
int driver_library_cuda_version();

/// Why a process sees no GPU, and what to do about it. Empty where that needs no explanation: the
/// machine has no NVIDIA driver, or its GPUs are hidden on purpose. `cuda_error` is what CUDA
/// reported when it was initialised, if anything. `library_cuda` decides whether the driver is too
/// old; only if it is 0 does `driver_version` decide.
std::string explain_missing_gpu(const std::string& driver_version, bool built_with_cuda,
                                const std::string& cuda_error, int library_cuda = 0,
                                const std::string& gpu_names = "");

}  // namespace oasis
