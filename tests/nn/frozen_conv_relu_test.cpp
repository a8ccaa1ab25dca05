#include "nn/conv/frozen_conv_relu.h"

#include <gtest/gtest.h>
#include <torch/csrc/autograd/autograd.h>
#include <torch/types.h>
#include <torch/utils.h>

namespace oasis::nn {
namespace {

TEST(FrozenConvRelu, ValuesAndDerivativesFollowTheCurrentWeights) {
  torch::manual_seed(0);
  for (const auto& [inputs, outputs] : {std::pair{3, 64}, {112, 20}}) {
    const at::Tensor weight = at::empty({outputs, inputs, 3, 3}), bias = at::randn({outputs});
    const FrozenConvRelu layer(weight, bias);
    for (const std::int64_t height : {1, 9}) {
      weight.normal_(0, 0.05);
      const at::Tensor x = at::randn({2, inputs, height, 7}).requires_grad_();
      // The square makes the first derivative continuous at the ReLU's kink.
      const auto results = [&x](const at::Tensor& y) {
        const at::Tensor loss = y.square().sum();
        const at::Tensor first = torch::autograd::grad({loss}, {x}, {}, true)[0];
        const at::Tensor cubic = torch::autograd::grad({y.pow(3).sum()}, {x}, {}, true, true)[0];
        return std::vector{y, first, torch::autograd::grad({cubic.square().sum()}, {x})[0]};
      };
      const auto ours = results(layer(x));
      const auto exact = results(
          at::conv2d(x.to(at::kDouble), weight.to(at::kDouble), bias.to(at::kDouble), 1, 1).relu());
      for (std::size_t i = 0; i < ours.size(); ++i) {
        EXPECT_LT(((ours[i] - exact[i]).norm() / exact[i].norm()).item<double>(), 2e-5)
            << inputs << " channels, height " << height << ", derivative " << i;
      }
    }
  }
}

}  // namespace
}  // namespace oasis::nn
