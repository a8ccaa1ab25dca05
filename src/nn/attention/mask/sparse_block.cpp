#include "nn/attention/mask/sparse_block.h"

#include <ATen/ATen.h>
#include <ATen/Parallel.h>

#include <algorithm>
#include <cmath>
#include <vector>

#include "core/cpu_clones.h"

namespace oasis::nn {
namespace sparse_cpu {
namespace {

constexpr std::int64_t kVectorFloats = 8;
constexpr std::int64_t kSums = 8;  ///< independent accumulators, to hide multiply-add latency
/// Computing one pair on its own costs about as much as this many pairs of a dense block.
constexpr std::int64_t kPairCost = 3;

using Floats [[gnu::vector_size(32), gnu::aligned(4), gnu::may_alias]] = float;

/// The keys of one query.
struct KeyList {
  const std::int64_t* offsets;  ///< element offsets of the keys, padded to a multiple of `kSums`
  float* weights;               ///< scratch space with one weight per offset
  std::int64_t count;
};

template <std::int64_t kVectors>
[[gnu::always_inline]] inline void sum_values(const float* values, const KeyList& keys,
                                              float factor, float* out) {
  Floats sums[kVectors] = {};
  for (std::int64_t i = 0; i < keys.count; ++i) {
    const auto* value = reinterpret_cast<const Floats*>(values + keys.offsets[i]);
    for (std::int64_t j = 0; j < kVectors; ++j) sums[j] += keys.weights[i] * value[j];
  }
  for (std::int64_t j = 0; j < kVectors; ++j) reinterpret_cast<Floats*>(out)[j] = sums[j] * factor;
}

OASIS_CLONES void attend_query(const float* query, const float* k, const float* v,
                               const KeyList& keys, std::int64_t dim, float* out) {
  for (std::int64_t first = 0; first < keys.count; first += kSums) {
    Floats sums[kSums] = {};
    for (std::int64_t d = 0; d < dim; d += kVectorFloats) {
      const Floats part = *reinterpret_cast<const Floats*>(query + d);
      for (std::int64_t j = 0; j < kSums; ++j) {
        sums[j] += part * *reinterpret_cast<const Floats*>(k + keys.offsets[first + j] + d);
      }
    }
    for (std::int64_t j = 0; j < kSums; ++j) {
      const Floats s = sums[j];
      keys.weights[first + j] = ((s[0] + s[4]) + (s[2] + s[6])) + ((s[1] + s[5]) + (s[3] + s[7]));
    }
  }
  const float scale = 1 / std::sqrt(static_cast<float>(dim));
  const float highest = *std::max_element(keys.weights, keys.weights + keys.count);
  float sum = 0;
  for (std::int64_t i = 0; i < keys.count; ++i) {
    keys.weights[i] = std::exp((keys.weights[i] - highest) * scale);
    sum += keys.weights[i];
  }
  std::int64_t d = 0;
  for (; d + kSums * kVectorFloats <= dim; d += kSums * kVectorFloats) {
    sum_values<kSums>(v + d, keys, 1 / sum, out + d);
  }
  for (; d < dim; d += kVectorFloats) sum_values<1>(v + d, keys, 1 / sum, out + d);
}

}  // namespace
}  // namespace sparse_cpu

bool is_sparse_block(const MaskBlock& block, at::ScalarType dtype, std::int64_t head_dim) {
  return block.mask.defined() && block.mask.is_cpu() && dtype != at::kDouble &&
         head_dim % sparse_cpu::kVectorFloats == 0 &&
         sparse_cpu::kPairCost * block.pairs < block.mask.numel();
}

at::Tensor attend_sparse_block(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
                               const MaskBlock& block) {
  const std::int64_t batch = q.size(0), tokens = q.size(1), heads = q.size(2), dim = q.size(3);
  const std::int64_t query_count = block.queries.numel(), key_count = block.keys.numel();
  at::Tensor out = at::empty({batch, query_count, heads, dim}, at::kFloat);
  const float* const q_data = q.const_data_ptr<float>();
  const float* const k_data = k.const_data_ptr<float>();
  const float* const v_data = v.const_data_ptr<float>();
  float* const out_data = out.mutable_data_ptr<float>();
  const auto* const queries = block.queries.const_data_ptr<std::int64_t>();
  const auto* const keys = block.keys.const_data_ptr<std::int64_t>();
  const bool* const mask = block.mask.const_data_ptr<bool>();
  // The query is the innermost index, because neighbouring queries reuse keys that are in cache.
  at::parallel_for(0, batch * heads * query_count, 1, [&](std::int64_t first, std::int64_t end) {
    const auto capacity = static_cast<std::size_t>(key_count + sparse_cpu::kSums);
    std::vector<std::int64_t> offsets(capacity);
    std::vector<float> weights(capacity);
    for (std::int64_t task = first; task < end; ++task) {
      const std::int64_t i = task % query_count, head = task / query_count % heads;
      const std::int64_t entry = task / query_count / heads;
      std::int64_t* next = offsets.data();
      for (std::int64_t j = 0; j < key_count; ++j) {
        *next = keys[j];
        next += mask[i * key_count + j] ? 1 : 0;
      }
      for (std::int64_t* key = offsets.data(); key < next; ++key) *key *= heads * dim;
      std::fill_n(next, sparse_cpu::kSums, offsets.front());
      const std::int64_t origin = (entry * tokens * heads + head) * dim;
      sparse_cpu::attend_query(q_data + origin + queries[i] * heads * dim, k_data + origin,
                               v_data + origin,
                               {offsets.data(), weights.data(), next - offsets.data()}, dim,
                               out_data + ((entry * query_count + i) * heads + head) * dim);
    }
  });
  return out;
}

}  // namespace oasis::nn
