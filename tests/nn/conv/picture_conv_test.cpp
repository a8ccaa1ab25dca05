#include "nn/conv/picture_conv.h"

#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <vector>

#include "oasis/core/device.h"

namespace oasis::nn {
namespace {

void expect_convolution_of_any_size(const std::vector<ConvMethod>& methods) {
  const torch::NoGradGuard no_grad;
  torch::manual_seed(3);
  struct Size {
    std::int64_t height, width, in, out;
  };
  // The values are exact in bf16, so that every method gets identical inputs.
  const auto noise = [](at::IntArrayRef shape) {
    return torch::randn(shape).to(at::kBFloat16).to(at::kFloat);
  };
  for (const Size& size : {Size{7, 9, 3, 64},
                           {4, 135, 64, 32},
                           {1, 1, 40, 3},
                           {6, 5, 96, 48},
                           {2, 487, 16, 16},
                           {7, 13, 16, 80}}) {
    const at::Tensor weight = noise({size.out, size.in, 3, 3}) / 4;
    const at::Tensor bias = torch::randn({size.out}), slope = torch::rand({size.out});
    // The image is a channel slice of a larger tensor, as in dense blocks.
    const at::Tensor image = noise({size.height, size.width, size.in + 32}).narrow(2, 0, size.in);
    for (const ConvInput input : {ConvInput::picture, ConvInput::doubled}) {
      at::Tensor seen = image.permute({2, 0, 1}).unsqueeze(0).to(at::kDouble);
      if (input == ConvInput::doubled) {
        seen = at::upsample_nearest2d(seen, {2 * size.height, 2 * size.width});
      }
      seen = at::conv2d(seen, weight.to(at::kDouble), bias.to(at::kDouble), 1, 1);
      const at::Tensor expected =
          at::prelu(seen, slope.to(at::kDouble)).squeeze(0).permute({1, 2, 0});
      for (const ConvMethod method : methods) {
        const auto precision = method == ConvMethod::direct ? at::kBFloat16 : at::kFloat;
        const double tolerance = method == ConvMethod::large_winograd ? 4e-4 : 1e-4;
        const PictureConv conv(weight, bias, slope, precision, at::kCPU, method, input);
        const at::Tensor in = image.to(precision);
        at::Tensor out = torch::empty(expected.sizes());
        conv(in, out);
        EXPECT_LE((out - expected).abs().max().item<double>(), tolerance);
        out = torch::randn(expected.sizes());
        const at::Tensor sum = expected + out;
        const at::Tensor again =
            torch::zeros({out.size(0), out.size(1), size.out + 16}, at::dtype(precision));
        conv(in, out, out, again.narrow(2, 16, size.out));
        EXPECT_LE((out - sum).abs().max().item<double>(), tolerance);
        EXPECT_TRUE(torch::allclose(again.narrow(2, 16, size.out).to(at::kFloat), out, 1.0 / 256));
        EXPECT_EQ(again.narrow(2, 0, 16).abs().max().item<double>(), 0);
      }
    }
  }
}

TEST(PictureConv, IsAConvolutionOfAnySize) {
  expect_convolution_of_any_size(
      {ConvMethod::torch, ConvMethod::winograd, ConvMethod::large_winograd});
}

TEST(PictureConv, IsAConvolutionOfAnySizeWithAmx) {
  if (!has_matrix_units()) GTEST_SKIP() << "this CPU has no AMX";
  expect_convolution_of_any_size({ConvMethod::direct});
}

}  // namespace
}  // namespace oasis::nn
