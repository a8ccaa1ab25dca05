#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <cstdint>
#include <vector>

#include "nn/conv/picture_conv.h"
#include "nn/conv/winograd.h"
#include "oasis/core/device.h"

namespace oasis::nn {
namespace {

TEST(SmoothActivations, TheSigmoidIsExactToFloatPrecision) {
  const at::Tensor x =
      at::cat({at::linspace(-40, 40, 4092), at::tensor({-3e38F, -1e3F, 1e3F, 3e38F})});
  const at::Tensor y = x.clone();
  for (std::int64_t i = 0; i < y.numel(); i += width_of<HalfLanes>) {
    HalfLanes lanes;
    load_lanes(lanes, y.const_data_ptr<float>() + i);
    sigmoid_lanes(lanes);
    store_lanes(lanes, y.mutable_data_ptr<float>() + i);
  }
  EXPECT_LE((y - x.to(at::kDouble).sigmoid()).abs().max().item<double>(), 2e-7);
}

TEST(SmoothActivations, AreAppliedByEveryMethodAtAnyWidth) {
  torch::manual_seed(4);
  const auto noise = [](at::IntArrayRef shape) {
    return torch::randn(shape).to(at::kBFloat16).to(at::kFloat);
  };
  std::vector<ConvMethod> methods{ConvMethod::torch, ConvMethod::winograd};
  if (has_matrix_units()) methods.push_back(ConvMethod::direct);
  for (const std::int64_t channels : {5, 48}) {
    const at::Tensor weight = noise({channels, 16, 3, 3}) / 4, bias = noise({channels});
    const at::Tensor image = noise({7, 9, 16}), residual = noise({7, 9, channels});
    const at::Tensor sum =
        at::conv2d(image.permute({2, 0, 1}), weight, bias, 1, 1).permute({1, 2, 0});
    for (const ConvActivation activation : {ConvActivation::silu, ConvActivation::gate}) {
      const at::Tensor expected = activation == ConvActivation::silu
                                      ? at::silu(sum) + residual
                                      : (sum + residual) * (sum.sigmoid() - 0.5);
      for (const ConvMethod method : methods) {
        const auto precision = method == ConvMethod::direct ? at::kBFloat16 : at::kFloat;
        const PictureConv conv(weight, bias, {}, precision, at::kCPU, method, ConvInput::picture,
                               activation);
        const at::Tensor out = residual.clone();
        conv(image.to(precision), out, out);
        EXPECT_LE((out - expected).abs().max().item<double>(), 1e-4);
      }
    }
  }
}

}  // namespace
}  // namespace oasis::nn
