#include "nn/conv/non_finite.h"

#include <ATen/Functions.h>

#include <cstdint>

#ifdef OASIS_WITH_CUDA
#include "nn/cuda/frame_kernels.h"
#include "nn/custom_kernels.h"
#endif

namespace oasis::nn {

void replace_non_finite(const at::Tensor& pixels, const at::Tensor& source,
                        const at::Tensor& intact) {
#ifdef OASIS_WITH_CUDA
  if (kernel_enabled(CudaKernel::overflow_guard, pixels.device())) {
    return fused_replace_non_finite(pixels, source, intact);
  }
#endif
  const std::int64_t width = source.size(-1), scale = pixels.size(-1) / width;
  at::Tensor cells = pixels.view({-1, scale, width, scale});
  const at::Tensor finite = cells.isfinite();
  intact.mul_(finite.all());
  at::where_out(cells, finite, cells, source.reshape({-1, 1, width, 1}));
}

}  // namespace oasis::nn
