#include "nn/self_check/references.h"

#include <ATen/ATen.h>

#include <cmath>
#include <limits>
#include <vector>

namespace oasis::nn::self_check {
namespace {

constexpr double kMasked = -std::numeric_limits<double>::infinity();

double logit_scale(const at::Tensor& q) { return 1 / std::sqrt(static_cast<double>(q.size(-1))); }

/// Returns the scaled attention logits. q and k are `[B, heads, tokens, D]`.
at::Tensor logits_of(const at::Tensor& q, const at::Tensor& k) {
  return at::matmul(q, k.mT()) * logit_scale(q);
}

}  // namespace

at::Tensor reference_norm_rope(const at::Tensor& x, const at::Tensor& weight,
                               const at::Tensor& angles, double eps) {
  const auto normalised = x * (x.square().mean(-1, true) + eps).rsqrt() * weight;
  const auto pairs = normalised.unflatten(-1, {-1, angles.size(-1), 2});
  const auto even = pairs.select(-1, 0);
  const auto odd = pairs.select(-1, 1);
  const auto cosine = angles.cos();
  const auto sine = angles.sin();
  return at::stack({even * cosine - odd * sine, even * sine + odd * cosine}, -1).flatten(2);
}

at::Tensor reference_norm_silu(const at::Tensor& x, const at::Tensor& gain) {
  return at::silu(x * x.square().mean(-1, true).rsqrt() * gain);
}

at::Tensor reference_rms_norm_gradient(const at::Tensor& gradient, const at::Tensor& x,
                                       double eps) {
  const auto inverse = (x.square().mean(-1, true) + eps).rsqrt();
  return inverse * (gradient - x * inverse.square() * (gradient * x).mean(-1, true));
}

at::Tensor window_mask(const TokenGrid& grid, const AttentionWindow& window) {
  const auto token = at::arange(grid.count(), at::kLong);
  const auto within = [](const at::Tensor& position, std::int64_t extent) {
    return (position.unsqueeze(1) - position).abs() <= extent / 2;
  };
  return within(token.div(grid.per_frame(), "floor"), window.frames) &
         within(token.div(grid.cols, "floor").remainder(grid.rows), window.rows) &
         within(token.remainder(grid.cols), window.cols);
}

ReferenceAttention::ReferenceAttention(const at::Tensor& q, const at::Tensor& k,
                                       const at::Tensor& v, const at::Tensor& mask)
    : q_(q.transpose(1, 2)), k_(k.transpose(1, 2)), v_(v.transpose(1, 2)) {
  const auto logits = logits_of(q_, k_).masked_fill(~mask, kMasked);
  lse_ = logits.logsumexp(-1);
  weights_ = (logits - lse_.unsqueeze(-1)).exp().masked_fill(~mask, 0);
}

at::Tensor ReferenceAttention::output() const { return at::matmul(weights_, v_).transpose(1, 2); }

ReferenceAttention::Gradients ReferenceAttention::gradients(
    const at::Tensor& output_gradient) const {
  const auto d_output = output_gradient.transpose(1, 2);
  const auto d_weights = at::matmul(d_output, v_.mT());
  const auto d_products =
      weights_ * (d_weights - (d_weights * weights_).sum(-1, true)) * logit_scale(q_);
  return {at::matmul(d_products, k_).transpose(1, 2),
          at::matmul(d_products.mT(), q_).transpose(1, 2),
          at::matmul(weights_.mT(), d_output).transpose(1, 2)};
}

at::Tensor reference_routing_cells(const at::Tensor& q, const at::Tensor& k, const TokenGrid& grid,
                                   const AttentionWindow& window) {
  const auto logits = logits_of(q.transpose(1, 2), k.transpose(1, 2));
  const auto in_window = window_mask(grid, window);
  const auto in_frame = window_mask(grid, {1, 2 * grid.rows + 1, 2 * grid.cols + 1});
  std::vector<at::Tensor> cells;
  for (const at::Tensor& cell : {in_frame & in_window, in_frame & ~in_window, ~in_frame & in_window,
                                 ~in_frame & ~in_window}) {
    const auto largest = logits.masked_fill(~cell, kMasked).amax(-1);
    const auto distance = (logits - largest.unsqueeze(-1)).masked_fill(~cell, 0);
    const auto weight = distance.exp() * cell;
    cells.push_back(at::stack({largest, weight.sum(-1), (weight * distance).sum(-1)}, -1));
  }
  return at::stack(cells, -2);
}

}  // namespace oasis::nn::self_check
