// The memory savings of the Wan decoder in training leave its gradients exact.
#include <gtest/gtest.h>
#include <torch/csrc/autograd/autograd.h>
#include <torch/types.h>
#include <torch/utils.h>

#include "model/parameters.h"
#include "model/wan/vae_layers.h"
#include "model/wan/wan_vae.h"

namespace oasis::model {
namespace {

at::Tensor gradient_of(const at::Tensor& output, const at::Tensor& input) {
  const at::Tensor weights = at::arange(output.numel(), output.options()).cos();
  return torch::autograd::grad({output}, {input}, {weights.view(output.sizes())}).front();
}

TEST(WanVaeTraining, CheckpointsOverTimeGiveTheGradientOfTheWholeClip) {
  WanVaeConfig config = WanVaeConfig::wan21();
  config.dim = 4;
  config.num_res_blocks = 1;
  WanVaeDecoder decoder(config, at::TensorOptions(at::kFloat));
  initialised(decoder.parameters(), 1);
  torch::manual_seed(2);
  for (const int frames : {1, 2, 5}) {
    const at::Tensor latent = at::randn({2, 16, frames, 2, 3}).set_requires_grad(true);
    CausalStream whole;
    const at::Tensor expected = gradient_of(decoder.decode_next(latent, whole), latent);
    for (const bool checkpointed : {false, true}) {
      decoder.set_recompute(checkpointed);
      const at::Tensor error = gradient_of(decoder.decode(latent), latent) - expected;
      EXPECT_LT((error.norm() / expected.norm()).item<double>(), 1e-4)
          << frames << " latent frames, checkpointed: " << checkpointed;
    }
  }
}

TEST(WanVaeTraining, AFrozenConvolutionDoesNotKeepItsInput) {
  torch::manual_seed(3);
  const at::Tensor x = at::randn({2, 3, 4, 5, 6}).set_requires_grad(true);
  const at::Tensor weight = at::randn({2, 3, 3, 3, 3}), bias = at::randn({2});
  const at::Tensor input = x * 2;
  const at::Tensor output = frozen_conv(input, weight, bias, {0, 1, 1});
  EXPECT_EQ(input.use_count(), 1U);
  const at::Tensor expected =
      at::conv3d(x * 2, weight, bias, at::IntArrayRef({1, 1, 1}), at::IntArrayRef({0, 1, 1}));
  EXPECT_TRUE(at::equal(output, expected));
  EXPECT_TRUE(at::equal(gradient_of(output, x), gradient_of(expected, x)));
}

TEST(WanVaeTraining, TheNormOfLargeFramesIsDifferentiatedFrameByFrame) {
  nn::ParameterStore store{at::TensorOptions(at::kFloat)};
  const NormSilu norm(store, "gamma", 4);
  const at::Tensor gamma = store.items().front().second.fill_(1.5);
  // The input repeats one small clip until it is just too large to be processed in one piece.
  const at::Tensor small = at::randn({1, 4, 2, 1, 8}).set_requires_grad(true);
  constexpr std::int64_t rows = (1 << 18) + 1;
  const at::Tensor found = norm.forward(small.expand({1, 4, 2, rows, 8})).narrow(3, rows - 1, 1);
  const at::Tensor expected = at::silu(rms_norm_channels(small, gamma));
  EXPECT_TRUE(at::allclose(found, expected, 1e-5, 1e-6));
  EXPECT_TRUE(at::allclose(gradient_of(found, small), gradient_of(expected, small), 1e-4, 1e-5));
}

}  // namespace
}  // namespace oasis::model
