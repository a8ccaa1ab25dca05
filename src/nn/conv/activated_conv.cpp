#include "nn/conv/activated_conv.h"

#include <ATen/Functions.h>

#include <optional>

#include "core/work_step.h"
#include "nn/conv/onednn.h"
#include "nn/custom_kernels.h"
#include "nn/recompute.h"

namespace oasis::nn {

at::Tensor conv_same(const at::Tensor& frames, const at::Tensor& weight, const at::Tensor& bias) {
  const std::int64_t side = weight.size(2) / 2;
  return at::conv2d(frames, weight, bias.defined() ? std::optional<at::Tensor>(bias) : std::nullopt,
                    at::IntArrayRef({1, 1}), at::IntArrayRef({side, side}));
}

at::Tensor& activate(at::Tensor& x, double negative_slope) {
  return negative_slope == 0 ? x.relu_() : at::leaky_relu_(x, negative_slope);
}

at::Tensor activated_conv(const at::Tensor& frames, const at::Tensor& weight,
                          const at::Tensor& bias, double negative_slope) {
  work_step();
  if (!is_training() && frames.device().is_cpu() && frames.numel() > 0 &&
      weight.scalar_type() == frames.scalar_type()) {
    at::Tensor y = onednn::activated_conv(frames, weight, bias, negative_slope);
    if (y.defined()) return y;
  }
  if (!is_training() && bias.defined() &&
      kernel_enabled(CudaKernel::conv_epilogue, frames.device())) {
    at::Tensor sums = conv_same(frames, weight);
    if (sums.is_contiguous(at::MemoryFormat::ChannelsLast)) {
      const at::Tensor image = sums.permute({0, 2, 3, 1}).flatten(0, 1);
      if (try_conv_epilogue({image, image, bias, {}, negative_slope})) return sums;
    }
    sums.add_(bias.view({-1, 1, 1}));
    return activate(sums, negative_slope);
  }
  at::Tensor y = conv_same(frames, weight, bias);
  return activate(y, negative_slope);
}

}  // namespace oasis::nn
