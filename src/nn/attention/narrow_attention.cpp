#include "nn/attention/narrow_attention.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>
#include <ATen/ceil_div.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cmath>
#include <numbers>
#include <numeric>

#include "core/cpu_clones.h"
#include "nn/conv/onednn.h"
#include "nn/fast_exp.h"
#include "nn/sum_row.h"

namespace oasis::nn {
namespace {

constexpr std::int64_t kNarrowQueries = 96, kNarrowKeys = 192, kSumLanes = 16;
/// Base-2 scores within this bound cannot overflow, so the softmax need not subtract their maximum.
constexpr float kMostScore = 80;

using HeadRows = at::TensorAccessor<const float, 2>;  ///< `[tokens, D]`, with adjacent channels

/// Returns the largest Euclidean norm of the rows from `first` to `end`, or NaN if a row has one.
OASIS_CLONES float largest_norm(HeadRows x, std::int64_t first, std::int64_t end) {
  float largest = 0;
  for (std::int64_t row = first; row < end && !std::isnan(largest); ++row) {
    const auto square = [](float value) { return value * value; };
    largest = std::max(sum_row(x[row].data(), static_cast<int>(x.size(1)), square), largest);
  }
  return std::sqrt(largest);
}

/// The keys and values of one head, as oneDNN's matmuls read them.
struct NarrowHead {
  std::int64_t count = 0;
  float longest_key = 0;
  float* keys = nullptr;    ///< panels `[D, width]`, scaled to give base-2 scores
  float* values = nullptr;  ///< `[count, D]`

  /// The width of the panel that starts at key `first`. The last one is padded to whole vectors.
  std::int64_t width(std::int64_t first) const {
    return std::min(kNarrowKeys, at::round_up(count - first, kSumLanes));
  }
};

NarrowHead pack_narrow_head(HeadRows k, HeadRows v, float* keys, float* values) {
  const std::int64_t count = k.size(0), channels = k.size(1);
  const float scale = std::numbers::log2e_v<float> / std::sqrt(static_cast<float>(channels));
  const NarrowHead head{count, scale * largest_norm(k, 0, count), keys, values};
  for (std::int64_t i = 0; i < at::round_up(count, kSumLanes); ++i) {
    const std::int64_t first = i - i % kNarrowKeys, width = head.width(first);
    const float* key = k[std::min(i, count - 1)].data();
    float* to = keys + first * channels + i - first;
    for (std::int64_t c = 0; c < channels; ++c) to[c * width] = scale * key[c];
    if (i < count) std::copy_n(v[i].data(), channels, values + i * channels);
  }
  return head;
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

/// Computes one head's attention for `rows` queries. `out` has adjacent channels.
void attend_narrow_block(onednn::Submatrix<const float> q, std::int64_t rows, std::int64_t channels,
                         const NarrowHead& head, onednn::Submatrix<float> out) {
  alignas(64) std::array<float, kNarrowQueries * kNarrowKeys> scores;
  alignas(64) std::array<float, kNarrowQueries * kSumLanes> sums{};
  for (std::int64_t key = 0; key < head.count; key += kNarrowKeys) {
    const std::int64_t keys = std::min(kNarrowKeys, head.count - key), width = head.width(key);
    onednn::multiply({rows, width, channels}, q, head.keys + key * channels, {scores.data(), width},
                     /*accumulate=*/false);
    exponentiate(scores.data(), rows, width, keys, sums.data());
    onednn::multiply({rows, channels, keys}, {scores.data(), width}, head.values + key * channels,
                     out, /*accumulate=*/key > 0);
  }
  for (std::int64_t row = 0; row < rows; ++row, out.values += out.row_stride) {
    const float* lanes = &sums[row * kSumLanes];
    const float inverse = 1 / std::reduce(lanes, lanes + kSumLanes);
    for (std::int64_t c = 0; c < channels; ++c) out.values[c] *= inverse;
  }
}

}  // namespace

at::Tensor try_narrow_attention(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v) {
  constexpr std::int64_t most_keys = 4096, most_channels = 64;
  const auto fits = [&q](const at::Tensor& x) {
    return x.is_cpu() && x.scalar_type() == at::kFloat && x.dim() == 4 && x.numel() > 0 &&
           x.size(0) == q.size(0) && x.sizes().slice(2) == q.sizes().slice(2) && x.stride(3) == 1;
  };
  if (!fits(q) || !fits(k) || !fits(v) || k.size(1) != v.size(1) || k.size(1) > most_keys ||
      q.size(3) > most_channels || q.stride(1) < q.size(3) || !onednn::multiplies(at::kFloat)) {
    return {};
  }
  at::Tensor out = at::empty(q.sizes(), q.options());
  const at::Tensor queries = q.transpose(1, 2), keys = k.transpose(1, 2),
                   values = v.transpose(1, 2);
  const std::int64_t heads = q.size(2), blocks = at::ceil_div(q.size(1), kNarrowQueries);
  const std::int64_t channels = q.size(3), packed = at::round_up(k.size(1), kSumLanes) * channels;
  std::atomic<bool> bounded = true;
  at::parallel_for(0, q.size(0) * heads * blocks, 1, [&](std::int64_t begin, std::int64_t end) {
    const at::Tensor memory = at::empty({2 * packed}, at::kFloat);
    float* const buffer = memory.data_ptr<float>();
    NarrowHead head;
    for (std::int64_t i = begin; i < end && bounded; ++i) {
      const std::int64_t clip = i / blocks / heads, number = i / blocks % heads;
      const auto rows_of = [&](const at::Tensor& x) {
        return x.accessor<const float, 4>()[clip][number];
      };
      const std::int64_t first = i % blocks * kNarrowQueries;
      const std::int64_t rows = std::min(kNarrowQueries, q.size(1) - first);
      if (i == begin || first == 0) {
        head = pack_narrow_head(rows_of(keys), rows_of(values), buffer, buffer + packed);
      }
      if (head.longest_key * largest_norm(rows_of(queries), first, first + rows) <= kMostScore) {
        attend_narrow_block({rows_of(queries)[first].data(), q.stride(1)}, rows, channels, head,
                            {out.accessor<float, 4>()[clip][first][number].data(), out.stride(1)});
      } else {
        bounded = false;
      }
    }
    onednn::release();
  });
  return bounded ? out : at::Tensor();
}

}  // namespace oasis::nn
