#pragma once

#include <array>

namespace oasis::nn {

/// Sums `term` over a row in independent lanes, so that the compiler can vectorise the loop.
template <typename T, typename Term>
[[gnu::always_inline]] inline float sum_row(const T* row, int channels, const Term& term) {
  constexpr int lanes = 32;
  std::array<float, lanes> sums{};
  int c = 0;
  for (; c + lanes <= channels; c += lanes) {
    for (int i = 0; i < lanes; ++i) sums[i] += term(row[c + i]);
  }
  for (int i = 0; i < lanes / 4; ++i) {
    sums[i] += sums[i + lanes / 4] + (sums[i + lanes / 2] + sums[i + 3 * lanes / 4]);
  }
  float sum = 0;
  for (int i = 0; i < lanes / 4; ++i) sum += sums[i];
  for (; c < channels; ++c) sum += term(row[c]);
  return sum;
}

}  // namespace oasis::nn
