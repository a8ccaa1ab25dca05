// On a device without window kernels, window attention runs through the generic masked path.
#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include "nn/attention/window_attention.h"
#include "oasis/nn/attention_pattern.h"
#include "oasis/nn/head_map.h"

namespace oasis::nn {
namespace {

struct Result {
  at::Tensor out, dq, dk, dv;
};

TEST(MaskedWindowAttention, IsWindowAttention) {
  const TokenGrid grids[] = {{3, 7, 6}, {1, 4, 5}, {4, 1, 9}};
  const AttentionWindow windows[] = {{3, 5, 5}, {1, 1, 3}, {9, 3, 21}};
  torch::manual_seed(3);
  for (const auto& grid : grids) {
    for (const auto& window : windows) {
      const std::vector<std::int64_t> shape = {2, grid.count(), 3, 16};
      const auto grad = torch::randn(shape, at::kDouble);
      const at::Tensor values[] = {torch::randn(shape, at::kDouble),
                                   torch::randn(shape, at::kDouble),
                                   torch::randn(shape, at::kDouble)};
      const auto run = [&](const auto& attention) {
        at::Tensor in[3];
        for (int i = 0; i < 3; ++i) in[i] = values[i].clone().requires_grad_();
        const at::Tensor out = attention(in[0], in[1], in[2], grid, window);
        out.backward(grad);
        return Result{out.detach(), in[0].grad(), in[1].grad(), in[2].grad()};
      };
      const auto by_mask = [&](const auto& q, const auto& k, const auto& v, auto&&...) {
        return resolve_pattern("window", window).AttentionPattern::attend(q, k, v, grid);
      };
      const auto masked = run(by_mask), kernels = run(window_attention);
      EXPECT_TRUE(at::allclose(masked.out, kernels.out, 1e-10, 1e-12));
      EXPECT_TRUE(at::allclose(masked.dq, kernels.dq, 1e-10, 1e-12));
      EXPECT_TRUE(at::allclose(masked.dk, kernels.dk, 1e-10, 1e-12));
      EXPECT_TRUE(at::allclose(masked.dv, kernels.dv, 1e-10, 1e-12));
    }
  }
}

}  // namespace
}  // namespace oasis::nn
