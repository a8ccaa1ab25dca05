#include "nn/conv/weighted_sum.h"

#include "core/cpu_clones.h"
#include "nn/conv/winograd.h"

namespace oasis::nn {
namespace {

/// In values. Each array is too short for the hardware prefetcher, but the next call continues it.
constexpr std::int64_t kPrefetchDistance = 768;

/// Sums `vectors` vectors from value `first` on, in registers.
template <typename V, int vectors>
[[gnu::always_inline]] inline void sum_vectors(std::span<const WeightedArray> terms,
                                               std::int64_t first, float* to) {
  V sums[vectors] = {};
  for (const WeightedArray& term : terms) {
    const auto add = [&](const auto* from) __attribute__((always_inline)) {
#pragma GCC unroll 8
      for (int i = 0; i < vectors; ++i) {
        V values;
        load_lanes(values, from + first + i * width_of<V>);
        __builtin_prefetch(from + first + i * width_of<V> + kPrefetchDistance);
        sums[i] += term.factor * values;
      }
    };
    term.is_bf16 ? add(static_cast<const std::uint16_t*>(term.values))
                 : add(static_cast<const float*>(term.values));
  }
#pragma GCC unroll 8
  for (int i = 0; i < vectors; ++i) store_lanes(sums[i], to + first + i * width_of<V>);
}

template <typename V>
OASIS_CLONES void weighted_sum_in_lanes(std::span<const WeightedArray> terms, std::int64_t count,
                                        float* to) {
  constexpr std::int64_t step = 6 * width_of<V>;
  std::int64_t i = 0;
  for (; i + step <= count; i += step) sum_vectors<V, 6>(terms, i, to);
  for (; i < count; i += width_of<V>) sum_vectors<V, 1>(terms, i, to);
}

}  // namespace

void weighted_sum(std::span<const WeightedArray> terms, std::int64_t count, float* to) {
  has_wide_registers() ? weighted_sum_in_lanes<Lanes>(terms, count, to)
                       : weighted_sum_in_lanes<HalfLanes>(terms, count, to);
}

}  // namespace oasis::nn
