#include "nn/attention/blocked_attention.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>
#include <ATen/ceil_div.h>
#include <torch/csrc/autograd/custom_function.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <limits>
#include <numbers>
#include <numeric>
#include <utility>

#include "core/cpu_clones.h"
#include "nn/attention/query_parts.h"
#include "nn/conv/onednn.h"
#include "nn/fast_exp.h"
#include "nn/recompute.h"
#include "nn/second_derivative.h"
#include "nn/sum_row.h"

namespace oasis::nn {
namespace {

/// A block of scores has this many rows, and the columns of one panel.
constexpr std::int64_t kScoreRows = 96, kPanelTokens = 192, kSumLanes = 16;
/// Base-2 scores within this bound cannot overflow, so the softmax need not subtract their maximum.
constexpr float kMostScore = 80;
/// Lower base-2 scores are raised to this one, whose weight is negligible but not denormal.
constexpr float kLeastScore = -100;

using HeadRows = at::TensorAccessor<const float, 2>;  ///< `[tokens, D]`, with adjacent channels
using ScoreBlock = std::array<float, kScoreRows * kPanelTokens>;

/// Returns head `index` of x `[B, N, heads, D]`, counted over the batch.
HeadRows head_rows(const at::Tensor& by_head, std::int64_t index) {
  return by_head.accessor<const float, 4>()[index / by_head.size(1)][index % by_head.size(1)];
}

/// Returns x `[B, N, heads, D]` as float32 `[B, heads, N, D]`, with rows that do not overlap.
at::Tensor float_heads(const at::Tensor& x) {
  const at::Tensor wide = x.to(at::kFloat);
  const bool has_rows = wide.stride(3) == 1 && wide.stride(1) >= wide.size(3);
  return (has_rows ? wide : wide.clone(at::MemoryFormat::Contiguous)).transpose(1, 2);
}

float score_scale(std::int64_t channels) {
  return std::numbers::log2e_v<float> / std::sqrt(static_cast<float>(channels));
}

/// The width of the panel that starts at token `first`. The last one is padded to whole vectors.
std::int64_t panel_width(std::int64_t tokens, std::int64_t first) {
  return std::min(kPanelTokens, at::round_up(tokens - first, kSumLanes));
}

/// Returns the largest Euclidean norm of the rows from `first` to `end`, or NaN if a row has one.
OASIS_CLONES float largest_norm(HeadRows x, std::int64_t first, std::int64_t end) {
  float largest = 0;
  for (std::int64_t row = first; row < end && !std::isnan(largest); ++row) {
    const auto square = [](float value) { return value * value; };
    largest = std::max(sum_row(x[row].data(), static_cast<int>(x.size(1)), square), largest);
  }
  return std::sqrt(largest);
}

/// Writes `scale` times the tokens from `first` on to `panel` `[D, width]`. The last token fills
/// the padding, so it does not change the largest score.
void pack_panel(HeadRows x, std::int64_t first, std::int64_t width, float scale, float* panel) {
  const std::int64_t channels = x.size(1);
  for (std::int64_t i = 0; i < width; ++i) {
    const float* token = x[std::min(first + i, x.size(0) - 1)].data();
    for (std::int64_t c = 0; c < channels; ++c) panel[c * width + i] = scale * token[c];
  }
}

/// Turns base-2 scores `[rows, width]` into softmax weights, and adds those to `sums`
/// `[rows, kSumLanes]`. Only the first `keys` columns count.
OASIS_CLONES void exponentiate(float* __restrict scores, std::int64_t rows, std::int64_t width,
                               std::int64_t keys, float* __restrict sums) {
  for (std::int64_t row = 0; row < rows; ++row, scores += width, sums += kSumLanes) {
    std::fill(scores + keys, scores + width, -126.0F);
    for (std::int64_t key = 0; key < width; key += kSumLanes) {
#pragma omp simd
      for (int i = 0; i < kSumLanes; ++i) sums[i] += scores[key + i] = fast_exp2(scores[key + i]);
    }
  }
}

/// Subtracts the running maximum from a row of scores, and returns that maximum. NaN stays NaN.
OASIS_CLONES float subtract_maximum(float* __restrict scores, std::int64_t width, float maximum) {
#pragma omp simd reduction(max : maximum)
  for (std::int64_t i = 0; i < width; ++i) maximum = scores[i] > maximum ? scores[i] : maximum;
#pragma omp simd
  for (std::int64_t i = 0; i < width; ++i) {
    const float shifted = scores[i] - maximum;
    scores[i] = shifted < kLeastScore ? kLeastScore : shifted;
  }
  return maximum;
}

/// The keys and values of one head, as oneDNN's matmuls read them.
struct PackedHead {
  std::int64_t count, channels;
  float longest_key;
  const float* keys;    ///< panels `[D, width]`, scaled to give base-2 scores
  const float* values;  ///< `[count, D]`
};

/// Computes one head's attention for the `rows` queries from `first` on, and the base-2 logarithm
/// of each one's sum of weights.
void attend_block(HeadRows q, std::int64_t first, std::int64_t rows, const PackedHead& head,
                  onednn::Submatrix<float> out, float* log_sums) {
  alignas(64) ScoreBlock scores;
  alignas(64) std::array<float, kScoreRows * kSumLanes> sums{};
  const std::int64_t channels = head.channels;
  const bool bounded = head.longest_key * largest_norm(q, first, first + rows) <= kMostScore;
  std::fill_n(log_sums, rows, bounded ? 0 : std::numeric_limits<float>::lowest());
  for (std::int64_t key = 0; key < head.count; key += kPanelTokens) {
    const std::int64_t keys = std::min(kPanelTokens, head.count - key);
    const std::int64_t width = panel_width(head.count, key);
    onednn::multiply({rows, width, channels}, {q[first].data(), q.stride(0)},
                     head.keys + key * channels, {scores.data(), width}, /*accumulate=*/false);
    for (std::int64_t row = 0; row < rows && !bounded; ++row) {
      const float maximum = subtract_maximum(&scores[row * width], width, log_sums[row]);
      const float fall = std::exchange(log_sums[row], maximum) - maximum;
      if (key == 0 || fall == 0) continue;
      const float decay = std::exp2(fall);
      for (std::int64_t i = 0; i < kSumLanes; ++i) sums[row * kSumLanes + i] *= decay;
      for (std::int64_t c = 0; c < channels; ++c) out.values[row * out.row_stride + c] *= decay;
    }
    exponentiate(scores.data(), rows, width, keys, sums.data());
    onednn::multiply({rows, channels, keys}, {scores.data(), width}, head.values + key * channels,
                     out, /*accumulate=*/key > 0);
  }
  for (std::int64_t row = 0; row < rows; ++row, out.values += out.row_stride) {
    const float* lanes = &sums[row * kSumLanes];
    const float sum = std::reduce(lanes, lanes + kSumLanes), inverse = 1 / sum;
    for (std::int64_t c = 0; c < channels; ++c) out.values[c] *= inverse;
    log_sums[row] += std::log2(sum);
  }
}

/// Returns the float32 result `[B, N, heads, D]`, and the base-2 logarithms `[B * heads, N]` of the
/// softmax's denominators. The arguments come from `float_heads`.
std::pair<at::Tensor, at::Tensor> attend_heads(const at::Tensor& q, const at::Tensor& k,
                                               const at::Tensor& v) {
  const std::int64_t heads = q.size(0) * q.size(1), queries = q.size(2), channels = q.size(3);
  const std::int64_t keys = k.size(2), panels = at::ceil_div(keys, kPanelTokens);
  const at::Tensor packed = at::empty({heads, at::round_up(keys, kSumLanes), channels}, at::kFloat);
  const at::Tensor values = v.contiguous(), norms = at::empty({heads, panels}, at::kFloat);
  const float scale = score_scale(channels);
  at::parallel_for(0, heads * panels, 1, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      const HeadRows rows = head_rows(k, i / panels);
      const std::int64_t first = i % panels * kPanelTokens;
      pack_panel(rows, first, panel_width(keys, first), scale,
                 packed.accessor<float, 3>()[i / panels][first].data());
      norms.data_ptr<float>()[i] =
          scale * largest_norm(rows, first, std::min(first + kPanelTokens, keys));
    }
  });
  const at::Tensor longest = norms.amax(1);
  const at::Tensor out = at::empty({q.size(0), queries, q.size(1), channels}, at::kFloat);
  const at::Tensor log_sums = at::empty({heads, queries}, at::kFloat);
  const std::int64_t blocks = at::ceil_div(queries, kScoreRows);
  const auto attend = [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      const std::int64_t head = i / blocks, first = i % blocks * kScoreRows;
      attend_block(head_rows(q, head), first, std::min(kScoreRows, queries - first),
                   {keys, channels, longest.const_data_ptr<float>()[head],
                    packed.accessor<const float, 3>()[head].data(), head_rows(values, head).data()},
                   {out.accessor<float, 4>()[head / q.size(1)][first][head % q.size(1)].data(),
                    out.stride(1)},
                   log_sums.data_ptr<float>() + head * queries + first);
    }
    onednn::release();
  };
  for_query_blocks(heads * blocks, 4 * kScoreRows * keys * channels, attend);
  return {out, log_sums};
}

/// For `rows` keys and a panel of queries, turns base-2 `scores` into softmax weights, and the
/// gradients of those weights into the gradients of the dot products q k. `means` holds each
/// query's weighted mean of the former gradients.
OASIS_CLONES void differentiate_softmax(float* __restrict scores, float* __restrict gradients,
                                        std::int64_t rows, std::int64_t width,
                                        const float* log_sums, const float* means, float scale) {
  for (std::int64_t row = 0; row < rows; ++row, scores += width, gradients += width) {
#pragma omp simd
    for (std::int64_t i = 0; i < width; ++i) {
      const float shifted = scores[i] - log_sums[i];
      // Products with negligible weights would be denormal, and slow.
      scores[i] = shifted < kLeastScore / 2 ? 0 : fast_exp2(shifted);
      gradients[i] = scores[i] * (gradients[i] - means[i]) * scale;
    }
  }
}

/// The operands of one head's backward pass, all `[tokens, D]` but the two of each query.
struct HeadGradients {
  HeadRows q, k, v, out_gradient;  ///< `q` and `out_gradient` are contiguous
  const float *log_sums, *means;   ///< padded to whole vectors
  float *dq, *dk, *dv;

  /// Works on transposed scores, whose rows are keys, so that no block has to be transposed.
  void compute() const {
    const std::int64_t queries = q.size(0), channels = q.size(1);
    const std::int64_t size = at::round_up(queries, kSumLanes) * channels;
    const at::Tensor memory = at::empty({3 * size + kScoreRows * channels}, at::kFloat);
    float* const q_panels = memory.data_ptr<float>();
    float *const gradient_panels = q_panels + size, *const dq_panels = q_panels + 2 * size;
    float* const k_panel = q_panels + 3 * size;
    for (std::int64_t first = 0; first < queries; first += kPanelTokens) {
      const std::int64_t width = panel_width(queries, first);
      pack_panel(q, first, width, score_scale(channels), q_panels + first * channels);
      pack_panel(out_gradient, first, width, 1, gradient_panels + first * channels);
    }
    alignas(64) ScoreBlock weights, gradients;
    for (std::int64_t key = 0; key < k.size(0); key += kScoreRows) {
      const std::int64_t rows = std::min(kScoreRows, k.size(0) - key);
      pack_panel(k, key, rows, 1, k_panel);
      for (std::int64_t first = 0; first < queries; first += kPanelTokens) {
        const std::int64_t count = std::min(kPanelTokens, queries - first);
        const std::int64_t width = panel_width(queries, first), at = first * channels;
        onednn::multiply({rows, width, channels}, {k[key].data(), k.stride(0)}, q_panels + at,
                         {weights.data(), width}, /*accumulate=*/false);
        onednn::multiply({rows, width, channels}, {v[key].data(), v.stride(0)},
                         gradient_panels + at, {gradients.data(), width}, /*accumulate=*/false);
        differentiate_softmax(weights.data(), gradients.data(), rows, width, log_sums + first,
                              means + first, 1 / std::sqrt(static_cast<float>(channels)));
        onednn::multiply({rows, channels, count}, {weights.data(), width}, out_gradient.data() + at,
                         {dv + key * channels, channels}, /*accumulate=*/first > 0);
        onednn::multiply({rows, channels, count}, {gradients.data(), width}, q.data() + at,
                         {dk + key * channels, channels}, /*accumulate=*/first > 0);
        onednn::multiply({channels, width, rows}, {k_panel, rows}, gradients.data(),
                         {dq_panels + at, width}, /*accumulate=*/key > 0);
      }
    }
    for (std::int64_t i = 0; i < queries; ++i) {
      const std::int64_t first = i - i % kPanelTokens, width = panel_width(queries, first);
      const float* from = dq_panels + first * channels + i - first;
      for (std::int64_t c = 0; c < channels; ++c) dq[i * channels + c] = from[c * width];
    }
  }
};

class BlockedAttention : public torch::autograd::Function<BlockedAttention> {
 public:
  static at::Tensor forward(torch::autograd::AutogradContext* context, const at::Tensor& q,
                            const at::Tensor& k, const at::Tensor& v) {
    const auto [wide, log_sums] = attend_heads(float_heads(q), float_heads(k), float_heads(v));
    at::Tensor out = wide.to(q.scalar_type());
    context->save_for_backward({q, k, v, out, log_sums});
    return out;
  }

  static torch::autograd::variable_list backward(torch::autograd::AutogradContext* context,
                                                 const torch::autograd::variable_list& gradients) {
    refuse_second_derivative("attention");
    const auto saved = context->get_saved_variables();
    const at::Tensor q = float_heads(saved[0]).contiguous();
    const at::Tensor k = float_heads(saved[1]), v = float_heads(saved[2]);
    const at::Tensor gradient = float_heads(gradients[0]).contiguous();
    const auto padded = [](const at::Tensor& of_queries) {
      return at::constant_pad_nd(of_queries, {0, kSumLanes}).contiguous();
    };
    const at::Tensor log_sums = padded(saved[4]);
    const at::Tensor means = padded((gradient * saved[3].transpose(1, 2)).sum(3).flatten(0, 1));
    const at::Tensor dq = at::empty(q.sizes(), at::kFloat), dk = at::empty(k.sizes(), at::kFloat),
                     dv = at::empty(v.sizes(), at::kFloat);
    at::parallel_for(0, means.size(0), 1, [&](std::int64_t begin, std::int64_t end) {
      for (std::int64_t head = begin; head < end; ++head) {
        const auto part = [&](const at::Tensor& x) {
          return x.data_ptr<float>() + head * (x.numel() / means.size(0));
        };
        HeadGradients{head_rows(q, head),
                      head_rows(k, head),
                      head_rows(v, head),
                      head_rows(gradient, head),
                      part(log_sums),
                      part(means),
                      part(dq),
                      part(dk),
                      part(dv)}
            .compute();
      }
      onednn::release();
    });
    // Autograd casts each gradient to the dtype of its input.
    return {dq.transpose(1, 2), dk.transpose(1, 2), dv.transpose(1, 2)};
  }
};

}  // namespace

bool prefers_blocked_attention(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v) {
  const at::ScalarType dtype = q.scalar_type();
  const auto fits = [&](const at::Tensor& x) {
    return x.is_cpu() && x.scalar_type() == dtype && x.dim() == 4 && x.numel() > 0 &&
           x.size(0) == q.size(0) && x.sizes().slice(2) == q.sizes().slice(2);
  };
  if (!fits(q) || !fits(k) || !fits(v) || k.size(1) != v.size(1)) return false;
  if (onednn::outruns_blas()) return dtype == at::kFloat || dtype == at::kBFloat16;
  // Elsewhere only narrow heads gain, because LibTorch spends much of its time packing them.
  constexpr std::int64_t most_keys = 4096, most_channels = 64;
  return dtype == at::kFloat && onednn::multiplies(at::kFloat) && !is_training() &&
         k.size(1) <= most_keys && q.size(3) <= most_channels;
}

at::Tensor blocked_attention(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v) {
  return BlockedAttention::apply(q, k, v);
}

}  // namespace oasis::nn
