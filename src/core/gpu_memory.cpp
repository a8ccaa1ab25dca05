#include "core/gpu_memory.h"

#include <c10/util/Exception.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <new>
#include <string_view>

#include "core/cuda_runtime.h"
#include "oasis/core/error.h"

namespace oasis {

GpuMemory claim_gpu_memory(c10::Device device) {
  if (const auto memory = try_claim_gpu_memory(device)) return *memory;
  throw Error(fmt::format("the memory of '{}' is not known", device.str()));
}

bool is_out_of_memory(const std::exception& error) {
  if (dynamic_cast<const Error*>(&error) != nullptr) return false;
  if (dynamic_cast<const std::bad_alloc*>(&error) != nullptr) return true;
  if (dynamic_cast<const c10::OutOfMemoryError*>(&error) != nullptr) return true;
  const std::string_view what = error.what();
  // The wording of CUDA, OpenCV, LibTorch's CPU allocator, cuBLAS and cuDNN.
  return std::ranges::any_of(
      std::array{"out of memory", "not enough memory", "Insufficient memory",
                 "can't allocate memory", "_ALLOC_FAILED", "_ALLOCATION_FAILED"},
      [&](const char* text) { return what.find(text) != std::string_view::npos; });
}

}  // namespace oasis
