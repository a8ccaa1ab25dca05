#include "nn/attention/narrow_attention.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>
#include <ATen/ceil_div.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <numbers>

#include "core/cpu_clones.h"
#include "nn/conv/onednn.h"
#include "nn/fast_exp.h"

namespace oasis::nn {
namespace {

/// A block of queries with a running softmax. Every matrix has one column per query, so that
/// maxima and sums are elementwise. Scores are in base 2.
struct NarrowBlock {
  static constexpr std::int64_t kQueries = 64, kKeys = 96, kMostChannels = 64;
  using Row = std::array<float, kQueries>;

  alignas(64) std::array<Row, kMostChannels> queries{};
  std::array<Row, kMostChannels> output{};
  std::array<Row, kKeys> scores{};
  Row largest{}, sum{};
  /// The lowest exponent of a softmax weight, which keeps denormals out of the matmul. It is a
  /// variable because GCC does not vectorise a clamp to a constant.
  float floor = -86;
};

/// Turns the scores of `keys` more keys into weights, and rescales what has been summed so far.
OASIS_CLONES void update_softmax(NarrowBlock& block, std::int64_t keys, std::int64_t channels) {
  constexpr std::int64_t width = NarrowBlock::kQueries;
  const auto weight = [floor = block.floor](float below) {
    return fast_exp2(floor > below ? floor : below);  // this operand order propagates NaN
  };
  NarrowBlock::Row largest = block.largest, sum{}, factor{};
  for (std::int64_t key = 0; key < keys; ++key) {
    for (std::int64_t i = 0; i < width; ++i) {
      const float score = block.scores[key][i], before = largest[i];
      largest[i] = score > before ? score : before;
    }
  }
  for (std::int64_t key = 0; key < keys; ++key) {
    for (std::int64_t i = 0; i < width; ++i) {
      sum[i] += block.scores[key][i] = weight(block.scores[key][i] - largest[i]);
    }
  }
  for (std::int64_t i = 0; i < width; ++i) {
    factor[i] = weight(block.largest[i] - largest[i]);
    block.sum[i] = block.sum[i] * factor[i] + sum[i];
  }
  for (std::int64_t c = 0; c < channels; ++c) {
    for (std::int64_t i = 0; i < width; ++i) block.output[c][i] *= factor[i];
  }
  block.largest = largest;
}

/// Computes one head's attention for the block of queries that starts at `first`. q and out are
/// `[N, D]`. k `[M, D]` and v `[D, M]` must be contiguous.
void attend_narrow_block(at::TensorAccessor<const float, 2> q, at::TensorAccessor<const float, 2> k,
                         const float* v, at::TensorAccessor<float, 2> out, std::int64_t first) {
  constexpr std::int64_t width = NarrowBlock::kQueries;
  const std::int64_t count = std::min(width, q.size(0) - first), channels = q.size(1);
  const float scale = std::numbers::log2e_v<float> / std::sqrt(static_cast<float>(channels));
  NarrowBlock block;
  block.largest.fill(std::numeric_limits<float>::lowest());
  for (std::int64_t i = 0; i < count; ++i) {
    for (std::int64_t c = 0; c < channels; ++c) block.queries[c][i] = scale * q[first + i][c];
  }
  for (std::int64_t key = 0; key < k.size(0); key += NarrowBlock::kKeys) {
    const std::int64_t keys = std::min(NarrowBlock::kKeys, k.size(0) - key);
    onednn::multiply({keys, width, channels}, {k.data() + key * channels, channels},
                     block.queries[0].data(), {block.scores[0].data(), width},
                     /*accumulate=*/false);
    update_softmax(block, keys, channels);
    onednn::multiply({channels, width, keys}, {v + key, k.size(0)}, block.scores[0].data(),
                     {block.output[0].data(), width}, /*accumulate=*/true);
  }
  for (std::int64_t i = 0; i < count; ++i) {
    for (std::int64_t c = 0; c < channels; ++c)
      out[first + i][c] = block.output[c][i] / block.sum[i];
  }
}

}  // namespace

at::Tensor try_narrow_attention(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v) {
  constexpr std::int64_t most_keys = 4096;
  const auto fits = [&q](const at::Tensor& x) {
    return x.is_cpu() && x.scalar_type() == at::kFloat && x.dim() == 4 && x.numel() > 0 &&
           x.size(0) == q.size(0) && x.sizes().slice(2) == q.sizes().slice(2);
  };
  if (!fits(q) || !fits(k) || !fits(v) || k.size(1) != v.size(1) || k.size(1) > most_keys ||
      q.size(3) > NarrowBlock::kMostChannels || !onednn::multiplies(at::kFloat)) {
    return {};
  }
  at::Tensor out = at::empty(q.sizes(), q.options());
  const at::Tensor queries = q.transpose(1, 2), results = out.transpose(1, 2);
  const at::Tensor keys = k.transpose(1, 2).contiguous(),
                   values = v.permute({0, 2, 3, 1}).contiguous();
  const std::int64_t heads = q.size(2), blocks = at::ceil_div(q.size(1), NarrowBlock::kQueries);
  at::parallel_for(0, q.size(0) * heads * blocks, 1, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      const std::int64_t clip = i / blocks / heads, head = i / blocks % heads;
      attend_narrow_block(queries.accessor<const float, 4>()[clip][head],
                          keys.accessor<const float, 4>()[clip][head],
                          values.accessor<const float, 4>()[clip][head].data(),
                          results.accessor<float, 4>()[clip][head],
                          i % blocks * NarrowBlock::kQueries);
    }
    onednn::release();
  });
  return out;
}

}  // namespace oasis::nn
