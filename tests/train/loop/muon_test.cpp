#include "train/muon.h"

#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <cmath>

namespace oasis::train {
namespace {

TEST(Muon, StepsAlongTheGradientsSingularVectorsWithEvenLengths) {
  torch::manual_seed(2);
  for (const bool tall : {false, true}) {
    const at::Tensor left = std::get<0>(at::linalg_qr(torch::randn({tall ? 64 : 16, 16})));
    const at::Tensor right = std::get<0>(at::linalg_qr(torch::randn({tall ? 16 : 64, 16})));
    const at::Tensor gradient = (left * at::logspace(0, -1.5, 16)).mm(right.t());
    const at::Tensor weight = at::zeros_like(gradient), momentum = at::zeros_like(gradient);
    muon_step(weight, momentum, gradient, {.rate = 0.01});
    const at::Tensor lengths = left.t().mm(weight).mm(right) / (-0.01 * 0.2 * std::sqrt(64.0));
    EXPECT_GT(lengths.diag().min().item<double>(), 0.65);
    EXPECT_LT(lengths.diag().max().item<double>(), 1.25);
    EXPECT_LT((lengths - lengths.diag().diag()).abs().max().item<double>(), 1e-3);
    EXPECT_TRUE(at::allclose(momentum, 0.05 * gradient));
  }
}

TEST(Muon, OnlyDecaysAMatrixWithoutGradient) {
  const at::Tensor weight = at::ones({4, 8});
  muon_step(weight, at::zeros({4, 8}), at::zeros({4, 8}), {.rate = 0.1, .weight_decay = 0.5});
  EXPECT_TRUE(at::allclose(weight, at::full({4, 8}, 0.95)));
}

}  // namespace
}  // namespace oasis::train
