#pragma once

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <cmath>
#include <sstream>
#include <string>
#include <vector>

#include "oasis/nn/attention_pattern.h"
#include "support/paths.h"
#include "support/programs.h"

namespace oasis::test {

struct RandomMask {
  std::string expression;
  at::Tensor mask;  ///< `[N, N]`, as evaluated by Python; undefined if Python divides by zero
};

inline std::vector<RandomMask> random_masks(int seed, int count, const TokenGrid& grid) {
  // A preloaded mock GPU would load LibTorch into Python and into any wrapper script around it.
  const Finished python = run_shell(
      fmt::format("LD_PRELOAD= python3 '{}/tests/nn/attention/random_masks.py' {} {} {} {} {}",
                  source_dir(), seed, count, grid.frames, grid.rows, grid.cols));
  EXPECT_EQ(python.status, 0) << python.output;
  std::vector<RandomMask> masks;
  std::istringstream lines(python.output);
  for (std::string text, digits; std::getline(lines, text, '\t') && std::getline(lines, digits);) {
    masks.push_back({text, at::Tensor()});
    if (digits == "zero") continue;
    masks.back().mask =
        at::from_blob(digits.data(), {grid.count(), grid.count()}, at::kChar) == '1';
  }
  EXPECT_EQ(masks.size(), count);
  return masks;
}

/// The largest error of the pattern's output and gradients against dense attention in float64,
/// relative to the largest value. The inputs are views, as in the model.
inline double error_against_dense(const nn::AttentionPattern& pattern, const at::Tensor& mask,
                                  const TokenGrid& grid, std::int64_t head_dim,
                                  at::ScalarType dtype, c10::Device device = c10::kCPU) {
  torch::manual_seed(5);
  const at::Tensor packed = torch::randn({2, grid.count(), 3, 2, head_dim}).to(dtype);
  const at::Tensor gradient = torch::randn({2, grid.count(), 2, head_dim}).to(dtype);
  const auto run = [&](const at::Tensor& x, const auto& attend) {
    const at::Tensor leaf = x.clone().requires_grad_();
    const at::Tensor out = attend(leaf.select(2, 0), leaf.select(2, 1), leaf.select(2, 2));
    out.backward(gradient.to(out.device(), out.scalar_type()));
    return at::cat({out.detach().cpu().unsqueeze(2), leaf.grad().cpu()}, 2).to(at::kDouble);
  };
  const at::Tensor found = run(packed.to(device), [&](const auto& q, const auto& k, const auto& v) {
    return pattern.attend(q, k, v, grid);
  });
  const at::Tensor expected =
      run(packed.to(at::kDouble), [&](const auto& q, const auto& k, const auto& v) {
        const at::Tensor logits = at::einsum("bqhd,bkhd->bhqk", {q, k}) / std::sqrt(head_dim);
        return at::einsum("bhqk,bkhd->bqhd", {logits.masked_fill(~mask, -INFINITY).softmax(-1), v});
      });
  return ((found - expected).abs().max() / expected.abs().max()).item<double>();
}

}  // namespace oasis::test
