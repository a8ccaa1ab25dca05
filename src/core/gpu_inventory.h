#pragma once

#include <c10/core/Device.h>

#include <string>

/// The GPUs that this process sees, in builds with and without CUDA.
namespace oasis {

int gpu_count();

/// `explain_missing_gpu` for this machine and build; empty if there is a GPU.
std::string missing_gpu_note();

/// Name, compute capability and VRAM of a CUDA device that exists.
std::string describe_gpu(c10::Device device);

}  // namespace oasis
