#include "core/cudnn_version.h"

#include <ATen/detail/CUDAHooksInterface.h>
#include <fmt/format.h>

#include "core/cuda/inside_python.h"
#include "oasis/core/error.h"

namespace oasis {

std::string cudnn_version() {
  const auto& cuda = at::detail::getCUDAHooks();
  if (!cuda.hasCuDNN()) return {};
  const auto number = cuda.versionRuntimeCuDNN();  // 91900 for 9.19.0
  return fmt::format("{}.{}.{}", number / 10000, number / 100 % 100, number % 100);
}

void refuse_old_cudnn() {
  const auto& cuda = at::detail::getCUDAHooks();
  if (inside_python() || !cuda.hasCuDNN()) return;
  const auto needed = cuda.versionCuDNN() / 100;  // without the patch level
  if (cuda.versionRuntimeCuDNN() / 100 >= needed) return;
  throw Error(
      fmt::format("cuDNN {} was loaded, but LibTorch needs {}.{} or newer: remove the older one "
                  "from LD_LIBRARY_PATH and LD_PRELOAD, or use --device cpu",
                  cudnn_version(), needed / 100, needed % 100));
}

}  // namespace oasis
