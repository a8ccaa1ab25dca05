#include "losses/feature_distance.h"

#include <ATen/ATen.h>
#include <ATen/Parallel.h>
#include <torch/csrc/autograd/autograd.h>
#include <torch/csrc/autograd/custom_function.h>

#include <array>
#include <cmath>
#include <cstdint>

#include "core/cpu_clones.h"

namespace oasis::losses {
namespace {

/// An epsilon under the square root, whose derivative is infinite at 0, where a position has no
/// active channel. At all other positions it is smaller than the rounding error.
constexpr float kSqrtEpsilon = 1e-20F;
constexpr float kNormEpsilon = 1e-10F;  ///< added to the norm, as in the reference LPIPS
constexpr std::int64_t kSumLanes = 8, kPositionsPerTask = 256;

at::Tensor distance_by_operators(const at::Tensor& a, const at::Tensor& b,
                                 const at::Tensor& weight) {
  const auto unit = [](const at::Tensor& features) {
    const at::Tensor x = features.scalar_type() == at::kDouble ? features : features.to(at::kFloat);
    return x / ((x * x).sum(1, /*keepdim=*/true).add(kSqrtEpsilon).sqrt() + kNormEpsilon);
  };
  const at::Tensor difference = unit(a) - unit(b);
  return (difference * difference * weight.to(difference.scalar_type())).sum(1);
}

/// The two feature vectors at one spatial position, and the channel weights.
struct Position {
  const float *a, *b, *weight;
  std::int64_t channels;

  template <typename Term>
  [[gnu::always_inline]] float sum(const Term& term) const {
    std::array<float, kSumLanes> lanes{};
    for (std::int64_t c = 0; c < channels; c += kSumLanes) {
#pragma GCC unroll 1  // so that this loop is the one that is vectorised
      for (std::int64_t i = 0; i < kSumLanes; ++i)
        lanes[static_cast<std::size_t>(i)] += term(c + i);
    }
    float total = 0;
    for (const float lane : lanes) total += lane;
    return total;
  }
  [[gnu::always_inline]] float length(const float* x) const {
    return std::sqrt(sum([x](std::int64_t c) { return x[c] * x[c]; }) + kSqrtEpsilon);
  }
};

// This is compiled without FMA, so that equal features have a distance of exactly 0.
OASIS_CLONES_EXACT float distance_at(Position p) {
  const float to_a = 1 / (p.length(p.a) + kNormEpsilon), to_b = 1 / (p.length(p.b) + kNormEpsilon);
  return p.sum([&](std::int64_t c) {
    const float difference = p.a[c] * to_a - p.b[c] * to_b;
    return p.weight[c] * difference * difference;
  });
}

/// Writes the gradient of the distance with respect to `a`, times `scale`, to `out`.
OASIS_CLONES_EXACT void gradient_at(Position p, float scale, float* __restrict out) {
  const float length = p.length(p.a);
  const float to_a = 1 / (length + kNormEpsilon), to_b = 1 / (p.length(p.b) + kNormEpsilon);
  for (std::int64_t c = 0; c < p.channels; ++c)
    out[c] = 2 * scale * p.weight[c] * (p.a[c] * to_a - p.b[c] * to_b);
  const float along = p.sum([&](std::int64_t c) { return out[c] * p.a[c]; }) * to_a / length;
  for (std::int64_t c = 0; c < p.channels; ++c) out[c] = (out[c] - along * p.a[c]) * to_a;
}

template <typename Work>
void for_each_position(const at::Tensor& a, const at::Tensor& b, const at::Tensor& weight,
                       const Work& work) {
  const std::int64_t channels = a.size(1);
  const Position first{a.const_data_ptr<float>(), b.const_data_ptr<float>(),
                       weight.const_data_ptr<float>(), channels};
  at::parallel_for(0, a.numel() / channels, kPositionsPerTask, [&](auto begin, auto end) {
    for (std::int64_t i = begin; i < end; ++i) {
      work(i, {first.a + i * channels, first.b + i * channels, first.weight, channels});
    }
  });
}

struct FusedDistance : torch::autograd::Function<FusedDistance> {
  static at::Tensor forward(torch::autograd::AutogradContext* ctx, const at::Tensor& a,
                            const at::Tensor& b, const at::Tensor& weight) {
    ctx->save_for_backward({a, b, weight});
    at::Tensor distances = at::empty({a.size(0), a.size(2), a.size(3)}, at::kFloat);
    auto* out = distances.mutable_data_ptr<float>();
    for_each_position(a, b, weight, [out](std::int64_t i, Position p) { out[i] = distance_at(p); });
    return distances;
  }

  static torch::autograd::variable_list backward(torch::autograd::AutogradContext* ctx,
                                                 const torch::autograd::variable_list& gradients) {
    const torch::autograd::variable_list saved = ctx->get_saved_variables();
    const at::Tensor scales = gradients[0].contiguous();
    torch::autograd::variable_list results(saved.size());
    for (const std::size_t side : {0U, 1U}) {
      if (!ctx->needs_input_grad(side)) continue;
      const at::Tensor &own = saved[side], &other = saved[1 - side];
      if (at::GradMode::is_enabled()) {  // keep the gradient differentiable, for second derivatives
        results[side] = torch::autograd::grad({distance_by_operators(own, other, saved[2])}, {own},
                                              {scales}, true, /*create_graph=*/true)[0];
        continue;
      }
      results[side] = at::empty_like(own, at::MemoryFormat::ChannelsLast);
      auto* out = results[side].mutable_data_ptr<float>();
      const auto* scale = scales.const_data_ptr<float>();
      for_each_position(own, other, saved[2], [&](std::int64_t i, Position p) {
        gradient_at(p, scale[i], out + i * p.channels);
      });
    }
    return results;
  }
};

}  // namespace

at::Tensor feature_distance(const at::Tensor& a, const at::Tensor& b, const at::Tensor& weight) {
  const auto fits = [](const at::Tensor& x) {
    return x.is_cpu() && x.scalar_type() == at::kFloat &&
           x.is_contiguous(at::MemoryFormat::ChannelsLast);
  };
  const bool fuses = fits(a) && fits(b) && fits(weight) && a.sizes() == b.sizes() &&
                     weight.numel() == a.size(1) && a.size(1) % kSumLanes == 0 &&
                     !weight.requires_grad();
  return fuses ? FusedDistance::apply(a, b, weight) : distance_by_operators(a, b, weight);
}

}  // namespace oasis::losses
