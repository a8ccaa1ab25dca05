#include <ATen/ATen.h>
#include <ATen/Parallel.h>
#include <ATen/core/grad_mode.h>
#include <ATen/record_function.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <vector>

#include "core/cpu_clones.h"
#include "model/wan/vae_layers.h"
#include "nn/cast_values.h"
#include "nn/conv/frame_pool.h"
#include "nn/custom_kernels.h"
#include "nn/fast_exp.h"
#include "nn/recompute.h"

namespace oasis::model {
namespace {

using nn::fast_exp;

constexpr std::int64_t lanes = 16;

template <typename T>
[[gnu::always_inline]] inline float sum_of_squares(const T* x, std::int64_t n) {
  float partial[lanes] = {};
  std::int64_t i = 0;
  for (; i + lanes <= n; i += lanes) {
#pragma omp simd
    for (std::int64_t j = 0; j < lanes; ++j) partial[j] += float{x[i + j]} * float{x[i + j]};
  }
  float sum = 0.0F;
  for (; i < n; ++i) sum += float{x[i]} * float{x[i]};
  for (float value : partial) sum += value;
  return sum;
}

/// Finds the norms of several rows before it uses them, so that their latencies overlap.
template <typename From, typename To>
OASIS_CLONES void norm_silu_range(const From* x, const float* gamma, float root, To* out,
                                  std::int64_t rows, std::int64_t n) {
  constexpr std::int64_t together = 8;
  for (std::int64_t first = 0; first < rows; first += together) {
    const std::int64_t count = std::min(together, rows - first);
    float scales[together];
    for (std::int64_t row = 0; row < count; ++row) {
      scales[row] = root / std::max(std::sqrt(sum_of_squares(x + row * n, n)), 1e-12F);
    }
    for (std::int64_t row = 0; row < count; ++row, x += n, out += n) {
#pragma omp simd  // `out` may be `x`
      for (std::int64_t i = 0; i < n; ++i) {
        const float y = float{x[i]} * scales[row] * gamma[i];
        nn::store_value(y / (1.0F + fast_exp(-y)), out[i]);
      }
    }
  }
}

/// out = SiLU(x * gamma * sqrt(C) / max(|x|, 1e-12)) for `rows` rows of `channels` values, on the
/// CPU, in float32 arithmetic. x and out are each Float or BFloat16, and may be the same memory.
void norm_silu_rows(const at::Tensor& gamma, const at::Tensor& x, const at::Tensor& out) {
  RECORD_FUNCTION("oasis::norm_silu_rows", std::vector<c10::IValue>());
  const std::int64_t n = gamma.numel();
  const at::Tensor wide = gamma.reshape({n}).to(at::kFloat).contiguous();
  const float* g = wide.const_data_ptr<float>();
  const float root = std::sqrt(static_cast<float>(n));
  const auto run = [&]<typename From, typename To>(const From* from, To* to) {
    const std::int64_t grain = std::max<std::int64_t>(1, 32768 / n);
    at::parallel_for(0, x.numel() / n, grain, [&](std::int64_t begin, std::int64_t end) {
      norm_silu_range(from + begin * n, g, root, to + begin * n, end - begin, n);
    });
  };
  if (x.scalar_type() != at::kFloat) {
    run(x.const_data_ptr<at::BFloat16>(), out.data_ptr<at::BFloat16>());
  } else if (out.scalar_type() != at::kFloat) {
    run(x.const_data_ptr<float>(), out.data_ptr<at::BFloat16>());
  } else {
    run(x.const_data_ptr<float>(), out.data_ptr<float>());
  }
}

/// `[C]` or `[C, 1, ...]` beside `[B, C, ...]`.
at::Tensor per_channel(const at::Tensor& values, const at::Tensor& x) {
  std::vector<std::int64_t> shape(static_cast<std::size_t>(x.dim()), 1);
  shape[1] = x.size(1);
  return values.view(shape);
}

/// SiLU(norm(x + bias)) into `out`; both are one clip in channels_last_3d.
void norm_silu_into(const at::Tensor& x, const at::Tensor& bias, const at::Tensor& gamma,
                    const at::Tensor& out) {
  if (nn::try_norm_silu(x, bias, gamma, out)) return;
  const at::Tensor in = bias.defined() ? x + per_channel(bias, x) : x;
  if (fused_cpu_path(in)) {
    norm_silu_rows(gamma, in, out);
  } else {
    out.copy_(at::silu(rms_norm_channels(in, gamma)));
  }
}

}  // namespace

bool without_gradients(const at::Tensor& x) {
  const bool first_of_two_runs = nn::is_training() && !at::GradMode::is_enabled();
  return !first_of_two_runs && !(at::GradMode::is_enabled() && x.requires_grad());
}

bool fused_cpu_path(const at::Tensor& x) {
  return x.device().is_cpu() &&
         (x.scalar_type() == at::kFloat || x.scalar_type() == at::kBFloat16) &&
         without_gradients(x);
}

at::Tensor rms_norm_channels(const at::Tensor& x, const at::Tensor& gamma) {
  const at::Tensor wide = x.to(at::kFloat);
  const at::Tensor norm = wide.norm(2, {1}, true).clamp_min(1e-12);
  const at::Tensor scale =
      per_channel(gamma.to(at::kFloat), x) * std::sqrt(static_cast<double>(x.size(1)));
  return (wide / norm * scale).to(x.scalar_type());
}

at::Tensor& add_biased(at::Tensor& x, const at::Tensor& bias, const at::Tensor& y) {
  if (nn::try_add_biased(x, bias, y)) return x;
  return x.add_(per_channel(bias, x)).add_(y);
}

NormSilu::NormSilu(nn::ParameterStore& store, const std::string& name, std::int64_t channels)
    : gamma_(store.add(name, {channels, 1, 1, 1})) {}

at::Tensor NormSilu::forward(const at::Tensor& x) const {
  if (without_gradients(x)) return forward_behind({}, 0, x, {});
  // Cheap to compute and six times the size of its input to keep: computed again, a few frames at a
  // time.
  constexpr std::int64_t values_at_once = std::int64_t{1} << 24;
  const auto part = [this](const std::vector<at::Tensor>& in) {
    return at::silu(rms_norm_channels(in[0], gamma_));
  };
  if (x.numel() <= values_at_once || x.size(2) == 1) return nn::recompute(part, {x}, {gamma_});
  std::vector<at::Tensor> frames =
      x.split(std::max<std::int64_t>(1, values_at_once * x.size(2) / x.numel()), 2);
  for (at::Tensor& some : frames) some = nn::recompute(part, {some}, {gamma_});
  return at::cat(frames, 2);
}

at::Tensor NormSilu::forward_to_bf16(const at::Tensor& x) const {
  const at::Tensor pixels = x.movedim(1, -1).contiguous();
  const at::Tensor out = nn::pooled_empty(pixels.sizes(), at::kBFloat16);
  norm_silu_rows(gamma_, pixels, out);
  return out.movedim(-1, 1);
}

at::Tensor NormSilu::forward_behind(const at::Tensor& slot, std::int64_t before,
                                    const at::Tensor& x, const at::Tensor& bias) const {
  if (!without_gradients(x)) return frames_behind(slot, before, forward(x));
  return norm_silu_behind(slot, before, x, bias, gamma_);
}

at::Tensor norm_silu_behind(const at::Tensor& slot, std::int64_t before, const at::Tensor& x,
                            const at::Tensor& bias, const at::Tensor& gamma) {
  const at::Tensor in = x.contiguous(at::MemoryFormat::ChannelsLast3d);
  at::Tensor out =
      nn::pooled_empty({in.size(0), before + in.size(2), in.size(3), in.size(4), in.size(1)},
                       in.options())
          .movedim(-1, 1);
  const std::int64_t known = slot.defined() ? slot.size(2) : 0;
  out.narrow(2, 0, before - known).zero_();
  if (known > 0) out.narrow(2, before - known, known).copy_(slot);
  for (std::int64_t clip = 0; clip < in.size(0); ++clip) {
    norm_silu_into(in.narrow(0, clip, 1), bias, gamma,
                   out.narrow(0, clip, 1).narrow(2, before, in.size(2)));
  }
  return out;
}

}  // namespace oasis::model
