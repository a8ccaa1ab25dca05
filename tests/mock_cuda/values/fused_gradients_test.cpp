// Compares each backward kernel with autograd of LibTorch's operators on the CPU.
#include <ATen/ATen.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <torch/csrc/autograd/autograd.h>
#include <torch/csrc/autograd/function.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "mocked_gpu.h"
#include "model/wan/vae_layers.h"
#include "nn/custom_kernels.h"
#include "nn/layers.h"
#include "nn/rope.h"
#include "small_wan_decoder.h"

namespace oasis::nn {
namespace {

using Tensors = std::vector<at::Tensor>;

/// The result of `layer`, then the gradients of its inputs for a fixed gradient of that result.
Tensors result_and_gradients(const std::function<at::Tensor(const Tensors&)>& layer,
                             const Tensors& inputs) {
  for (const at::Tensor& input : inputs) input.set_requires_grad(true);
  const at::Tensor out = layer(inputs);
  const at::Tensor incoming = at::arange(out.numel(), at::kFloat).cos().to(at::kBFloat16);
  Tensors all =
      torch::autograd::grad({out}, inputs, {incoming.view(out.sizes()).to(out.options())});
  all.insert(all.begin(), out);
  return all;
}

class GpuGradients : public testing::TestWithParam<at::ScalarType> {
 protected:
  void SetUp() override { at::manual_seed(4); }

  /// Returns a random input whose 11 tokens and 264 channels leave partial blocks and partial
  /// warps.
  static at::Tensor rows(at::ScalarType dtype) { return (at::randn({2, 11, 264}) + 1).to(dtype); }

  /// Compares `layer` on GPU and CPU. `node` is part of the name of the autograd node that must
  /// produce the GPU's result.
  static void expect_as_autograd(const std::string& node, const Tensors& inputs,
                                 const std::function<at::Tensor(const Tensors&)>& layer) {
    Tensors on_cpu, on_gpu;
    for (const at::Tensor& input : inputs) {
      on_cpu.push_back(input.to(at::kDouble));
      on_gpu.push_back(input.to(test::mocked_gpu()));
    }
    const Tensors expected = result_and_gradients(layer, on_cpu);
    const Tensors found = result_and_gradients(layer, on_gpu);
    const auto& last = found.front().grad_fn();
    const auto& maker = last->name() == "ViewBackward0" ? last->next_edge(0).function : last;
    EXPECT_THAT(maker->name(), testing::HasSubstr(node));
    for (std::size_t i = 0; i < found.size(); ++i) {
      const double rounding = found[i].scalar_type() == at::kFloat ? 1e-6 : 0x1p-8;
      EXPECT_LT(test::relative_error(found[i], expected[i]), rounding) << "tensor " << i;
    }
  }
};

TEST_P(GpuGradients, LayerNorm) {
  expect_as_autograd("FusedLayerNorm", {rows(at::kFloat), at::randn({264}), at::randn({264})},
                     [](const Tensors& in) {
                       return layer_norm(in[0], in[1], in[2], 1e-6,
                                         in[0].is_cuda() ? GetParam() : at::kDouble);
                     });
}

TEST_P(GpuGradients, AddGated) {
  expect_as_autograd("FusedAddGated", {rows(at::kFloat), rows(GetParam()), at::randn({264})},
                     [](const Tensors& in) { return add_gated(in[0], in[1], in[2]); });
}

TEST_P(GpuGradients, NormRope) {
  const auto keys = [](const Tensors& in) {
    RmsNorm norm(264, 1e-6, in[1].options().requires_grad(false));
    norm->weight = in[1];
    const at::Tensor rotations =
        rope_rotations({1, 1, 11}, 88, in[0].is_cuda() ? at::kFloat : at::kDouble, at::kCPU, 3);
    return norm_rope(in[0], in[0], norm, norm, 3, rotations.to(in[0].device())).k;
  };
  expect_as_autograd("FusedNormRope", {rows(GetParam()), at::randn({264}).to(GetParam())}, keys);
}

TEST_P(GpuGradients, RowAndWindowKernelsAtTheWidthOfWan14b) {
  constexpr std::int64_t heads = 40, width = 5120;
  const TokenGrid grid{1, 2, 3};
  const auto wide_rows = [&](at::ScalarType dtype) {
    return (at::randn({1, grid.count(), width}) + 1).to(dtype);
  };
  // Inference has kernels of its own, which may overwrite their input.
  const auto expect_in_both_modes = [](const std::string& node, const Tensors& inputs,
                                       const std::function<at::Tensor(const Tensors&)>& layer) {
    expect_as_autograd(node, inputs, layer);
    const at::NoGradGuard no_grad;
    Tensors on_cpu, on_gpu;
    for (const at::Tensor& input : inputs) {
      on_cpu.push_back(input.to(at::kDouble));
      on_gpu.push_back(input.to(test::mocked_gpu()));
    }
    const at::Tensor found = layer(on_gpu);
    const double rounding = found.scalar_type() == at::kFloat ? 1e-6 : 0x1p-8;
    EXPECT_LT(test::relative_error(found, layer(on_cpu)), rounding) << node;
  };
  expect_in_both_modes(
      "FusedLayerNorm", {wide_rows(at::kFloat), at::randn({width}), at::randn({width})},
      [](const Tensors& in) {
        return layer_norm(in[0], in[1], in[2], 1e-6, in[0].is_cuda() ? GetParam() : at::kDouble);
      });
  expect_in_both_modes("FusedAddGated",
                       {wide_rows(at::kFloat), wide_rows(GetParam()), at::randn({width})},
                       [](const Tensors& in) { return add_gated(in[0], in[1], in[2]); });
  expect_in_both_modes(
      "FusedNormRope", {wide_rows(GetParam()), at::randn({width}).to(GetParam())},
      [&](const Tensors& in) {
        RmsNorm norm(width, 1e-6, in[1].options().requires_grad(false));
        norm->weight = in[1];
        const at::Tensor rotations = rope_rotations(
            grid, width / heads, in[0].is_cuda() ? at::kFloat : at::kDouble, at::kCPU, 3);
        return norm_rope(in[0].clone(), in[0], norm, norm, heads, rotations.to(in[0].device())).k;
      });
  const auto by_head = [&] { return at::randn({1, grid.count(), heads, 128}).to(GetParam()); };
  expect_in_both_modes("oasis::nn", {by_head(), by_head(), by_head()}, [&](const Tensors& in) {
    EXPECT_TRUE(in[0].is_cpu() || kernel_enabled(CudaKernel::window_attention, in[0].device()));
    return routed_attention(in[0], in[1], in[2], grid, std::vector<std::string>(heads, "window"),
                            {1, 3, 3});
  });
}

TEST_P(GpuGradients, NormSiluBehindEarlierFrames) {
  const at::Tensor gamma = at::randn({88, 1, 1, 1}).to(GetParam());
  const auto padded = [&](const Tensors& in) {
    at::Tensor slot = in[1];
    if (in[0].is_cpu()) {
      return model::frames_behind(slot, 2, at::silu(model::rms_norm_channels(in[0], gamma)));
    }
    ParameterStore store(at::TensorOptions(in[0].device()).dtype(GetParam()));
    const model::NormSilu norm(store, "gamma", 88);
    norm.gamma().copy_(gamma);
    EXPECT_TRUE(norm.has_fused_gradient(in[0]));
    return norm.forward_fused(slot, 2, 2, in[0]);
  };
  const at::Tensor x = at::randn({2, 88, 4, 3, 5}), slot = at::randn({2, 88, 1, 3, 5});
  expect_as_autograd("PaddedNormSilu", {x.to(GetParam()), slot.to(GetParam())}, padded);
}

INSTANTIATE_TEST_SUITE_P(Dtypes, GpuGradients, testing::Values(at::kFloat, at::kBFloat16));

TEST(GpuDecoderGradient, ReachesAnUnfrozenLayerBehindFrozenOnes) {
  const at::Tensor latent = at::randn({1, 16, 2, 1, 1});
  const auto gradient = [&](c10::Device device, const std::string& name, bool tracks_latent) {
    const auto decoder = test::small_wan_decoder(device, at::kFloat);
    const auto& parameters = decoder.parameters();
    const at::Tensor unfrozen =
        std::ranges::find(parameters, name, &NamedTensors::value_type::first)->second;
    unfrozen.requires_grad_();
    decoder.decode(latent.to(device).clone().requires_grad_(tracks_latent)).sum().backward();
    return unfrozen.grad();
  };
  for (const std::string layer : {"2.time_conv.bias", "8.resample.1.weight", "9.residual.2.bias"}) {
    const std::string name = "decoder.upsamples." + layer;
    const at::Tensor expected = gradient(c10::kCPU, name, true);
    for (const c10::Device device : {c10::Device(c10::kCPU), test::mocked_gpu()}) {
      EXPECT_LT(test::relative_error(gradient(device, name, false), expected), 1e-4)
          << name << " on " << device;
    }
  }
}

TEST(GpuDecoderGradient, PassesThroughTheKeptFramesAsOnTheCpu) {
  const auto on_cpu = test::small_wan_decoder(c10::kCPU, at::kFloat);
  auto on_gpu = test::small_wan_decoder(test::mocked_gpu(), at::kFloat);
  const at::Tensor latent = at::randn({1, 16, 3, 2, 2});
  const Tensors expected = result_and_gradients(
      [&](const Tensors& in) { return on_cpu.decode(in[0]); }, {latent.clone()});
  for (const bool checkpointed : {false, true}) {
    on_gpu.set_recompute(checkpointed);
    const Tensors found = result_and_gradients(
        [&](const Tensors& in) { return on_gpu.decode(in[0]); }, {latent.to(test::mocked_gpu())});
    EXPECT_LT(test::relative_error(found[1], expected[1]), 1e-4) << checkpointed;
  }
}

}  // namespace
}  // namespace oasis::nn
