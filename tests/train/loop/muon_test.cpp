#include "train/muon.h"

#include <ATen/Parallel.h>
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

TEST(Muon, UpdatesEachOfManyMatricesOnce) {
  torch::manual_seed(3);
  const int before = at::get_num_threads();
  for (const int threads : {1, 3, 16}) {
    at::set_num_threads(threads);
    std::vector<MuonMatrix> matrices;
    // The widest matrix is too large to be left to one thread.
    for (const int columns : {9, 2, 300'000, 40, 9, 17, 5, 64}) {
      const at::Tensor gradient = torch::randn({4, columns});
      matrices.push_back({at::zeros_like(gradient), at::zeros_like(gradient), gradient, {1}});
    }
    muon_steps(matrices);
    for (const MuonMatrix& matrix : matrices) {
      const at::Tensor alone = at::zeros_like(matrix.weight);
      muon_step(alone, at::zeros_like(alone), matrix.gradient, matrix.options);
      EXPECT_LE((matrix.weight - alone).abs().max().item<double>(), threads == 1 ? 0 : 1e-4);
    }
  }
  at::set_num_threads(before);
}

}  // namespace
}  // namespace oasis::train
