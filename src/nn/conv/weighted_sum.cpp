#include "nn/conv/weighted_sum.h"

#include "core/cpu_clones.h"
#include "nn/conv/winograd.h"

namespace oasis::nn {
namespace {

OASIS_CLONES void weighted_sum_in_lanes(std::span<const WeightedArray> terms, std::int64_t count,
                                        float* to) {
  constexpr std::int64_t half = width_of<HalfLanes>;
  for (std::int64_t i = 0; i < count; i += lane_count) {
    HalfLanes low{}, high{}, values;
    for (const WeightedArray& term : terms) {
      load_lanes(values, term.values + i);
      low += term.factor * values;
      load_lanes(values, term.values + i + half);
      high += term.factor * values;
    }
    store_lanes(low, to + i);
    store_lanes(high, to + i + half);
  }
}

}  // namespace

void weighted_sum(std::span<const WeightedArray> terms, std::int64_t count, float* to) {
  weighted_sum_in_lanes(terms, count, to);
}

}  // namespace oasis::nn
