#include <gtest/gtest.h>
#include <torch/cuda.h>
#include <torch/types.h>
#include <torch/utils.h>

#include "nn/custom_kernels.h"
#include "nn/layers.h"
#include "nn/rope.h"

namespace oasis::nn {
namespace {

/// Compares each layer on the CPU in float32 with its CUDA kernel, whose input dtype is the test
/// parameter.
class FusedOnDevice : public testing::TestWithParam<at::ScalarType> {
 protected:
  void SetUp() override {
    if (!torch::cuda::is_available()) GTEST_SKIP() << "no GPU";
    torch::manual_seed(3);
  }

  static at::Tensor on_device(const at::Tensor& x) { return x.to(at::kCUDA, GetParam()); }
  /// Rounds `x` to the dtype in which the kernels receive it.
  static at::Tensor rounded(const at::Tensor& x) { return x.to(GetParam()).to(at::kFloat); }

  static void expect_close(const at::Tensor& device, const at::Tensor& expected) {
    const double rounding = GetParam() == at::kFloat ? 1e-5 : 1e-2;
    EXPECT_TRUE(torch::allclose(device.cpu().to(at::kFloat), expected, rounding, rounding));
  }

  const at::NoGradGuard no_grad_;
};

TEST_P(FusedOnDevice, LayerNorm) {
  const auto x = torch::randn({2, 5, 96}), scale = torch::rand({96}), shift = torch::rand({96});
  expect_close(layer_norm(on_device(x), scale.cuda(), shift.cuda(), 1e-6, GetParam()),
               layer_norm(rounded(x), scale, shift, 1e-6));
}

TEST_P(FusedOnDevice, AddGated) {
  const auto x = torch::randn({2, 5, 96}), y = torch::randn({2, 5, 96}), gate = torch::rand({96});
  expect_close(add_gated(x.cuda(), on_device(y), gate.cuda()), x + gate * rounded(y));
}

TEST_P(FusedOnDevice, Gelu) {
  const auto x = torch::randn({3, 1001});
  expect_close(gelu_tanh(on_device(x)), at::gelu(rounded(x), "tanh"));
}

TEST_P(FusedOnDevice, NormRope) {
  const TokenGrid grid{2, 3, 5};
  const auto options = at::TensorOptions().dtype(at::kFloat);
  RmsNorm norm_q(48, 1e-6, options), norm_k(48, 1e-6, options);
  norm_q->weight.copy_(torch::rand({48}) + 0.5);
  norm_k->weight.copy_(torch::rand({48}) + 0.5);
  const auto rotations = rope_rotations(grid, 16, at::kFloat, at::kCPU);
  const auto q = torch::randn({2, grid.count(), 48}), k = torch::randn({2, grid.count(), 48});
  // The CPU may overwrite its inputs.
  const auto expected =
      norm_rope(rounded(q).clone(), rounded(k).clone(), norm_q, norm_k, 3, rotations);
  norm_q->to(at::kCUDA);
  norm_k->to(at::kCUDA);
  const auto out = norm_rope(on_device(q), on_device(k), norm_q, norm_k, 3, rotations.cuda());
  expect_close(out.q, expected.q);
  expect_close(out.k, expected.k);
}

TEST_P(FusedOnDevice, RoutingCellsSumToTheSoftmax) {
  const TokenGrid grid{3, 9, 7};
  const auto q = torch::randn({2, grid.count(), 2, 64}), k = torch::randn({2, grid.count(), 2, 64});
  const auto cells = try_routing_cells(on_device(q), on_device(k), grid, {}).value().cpu();
  const auto lse = (cells.select(-1, 0) + cells.select(-1, 1).log()).logsumexp(-1);
  const auto heads_first = [](const at::Tensor& x) { return rounded(x).transpose(1, 2); };
  const auto logits = torch::matmul(heads_first(q), heads_first(k).transpose(2, 3)) / 8.0;
  EXPECT_TRUE(torch::allclose(lse, logits.logsumexp(-1), 1e-4, 1e-4));
}

INSTANTIATE_TEST_SUITE_P(Dtypes, FusedOnDevice,
                         testing::Values(at::kFloat, at::kBFloat16, at::kHalf));

}  // namespace
}  // namespace oasis::nn
