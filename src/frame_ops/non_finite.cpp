#include "frame_ops/non_finite.h"

#include <ATen/Functions.h>

#include <cstdint>

#include "frame_ops/custom_kernels.h"

namespace oasis::frame_ops {

void replace_non_finite(const at::Tensor& pixels, const at::Tensor& source,
                        const at::Tensor& intact) {
  if (try_replace_non_finite(pixels, source, intact)) return;
  const std::int64_t width = source.size(-1), scale = pixels.size(-1) / width;
  at::Tensor cells = pixels.view({-1, scale, width, scale});
  const at::Tensor finite = cells.isfinite();
  intact.mul_(finite.all());
  at::where_out(cells, finite, cells, source.reshape({-1, 1, width, 1}));
}

}  // namespace oasis::frame_ops
