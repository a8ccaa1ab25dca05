#pragma once

#include <chrono>
#include <string>

namespace oasis {

/// The oldest major version of NVIDIA's driver that runs CUDA 13.
constexpr int kOldestDriver = 580;

/// The version of the installed NVIDIA driver, such as "580.65.06"; empty if there is none. Asks
/// `nvidia-smi`, for at most `timeout`, and then the kernel module. Needs no CUDA. `elsewhere`
/// is run if the PATH has no `nvidia-smi`: sudo and ssh may leave out the folder of WSL.
std::string nvidia_driver_version(std::chrono::milliseconds timeout = std::chrono::seconds(5),
                                  const std::string& elsewhere = "/usr/lib/wsl/lib/nvidia-smi");

/// Why a process sees no GPU, and what to do about it. Empty where that needs no explanation: the
/// machine has no NVIDIA driver, or its GPUs are hidden on purpose. `cuda_error` is what CUDA
/// reported when it was initialised, if anything.
std::string explain_missing_gpu(const std::string& driver_version, bool built_with_cuda,
                                const std::string& cuda_error);

}  // namespace oasis
