#include <gtest/gtest.h>
#include <torch/csrc/autograd/autograd.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <vector>

#include "model/oasis/initialise_model.h"
#include "oasis/core/error.h"

namespace oasis::model {
namespace {

TEST(PerSampleTime, GivesEachSampleTheVelocityAndGradientOfItsOwnTime) {
  torch::manual_seed(1);
  WanDit dit(nano_description().dit, at::kDouble);
  for (const at::Tensor& weight : dit.parameters()) weight.detach().normal_(0, 0.2);
  const at::Tensor latent = torch::randn({3, 16, 2, 4, 6}, at::kDouble);
  const at::Tensor prompt = torch::randn({2, 8}, at::kDouble);
  const std::vector<double> times = {30, 799, 512.5};
  std::vector<at::Tensor> singles = latent.split(1);
  for (std::size_t i = 0; i < times.size(); ++i) {
    singles[i] = dit.forward(singles[i], times[i], prompt);
  }
  const at::Tensor expected = at::cat(singles);
  const auto gradient = [&dit](const at::Tensor& velocity) {
    const at::Tensor weight = dit.named_parameters()["time_embedding.0.weight"];
    return torch::autograd::grad({velocity.square().sum()}, {weight}).front();
  };
  const at::Tensor expected_gradient = gradient(expected);
  for (const bool checkpointed : {false, true}) {
    dit.set_recompute(checkpointed);
    const at::Tensor velocity =
        dit.forward_per_sample(latent, at::tensor(times, at::kDouble), prompt);
    EXPECT_TRUE(at::allclose(velocity, expected, 1e-9, 1e-9));
    EXPECT_TRUE(at::allclose(gradient(velocity), expected_gradient, 1e-7, 1e-7));
  }
  EXPECT_THROW(dit.forward_per_sample(latent, at::zeros({2}), prompt), Error);
}

}  // namespace
}  // namespace oasis::model
