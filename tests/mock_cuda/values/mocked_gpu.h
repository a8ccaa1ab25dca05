#pragma once

#include <c10/core/Device.h>
#include <dlfcn.h>

#include <cstdint>
#include <stdexcept>

namespace oasis::test {

/// Returns the second of two GPUs, so that work that omits the device lands on the wrong one.
inline c10::Device mocked_gpu() { return {c10::kCUDA, 1}; }

/// How often the calling thread has waited for a GPU.
inline std::int64_t gpu_waits() {
  void* count = dlsym(RTLD_DEFAULT, "mock_values_waits");
  if (count == nullptr)
    throw std::runtime_error("start this program with tests/mock_cuda/run --values");
  return reinterpret_cast<std::int64_t (*)()>(count)();
}

}  // namespace oasis::test
