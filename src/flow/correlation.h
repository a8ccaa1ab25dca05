#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <vector>

namespace oasis::flow {

/// The size of the correlation volume of one pair of feature maps, summed over its levels.
std::int64_t volume_bytes(std::int64_t rows, std::int64_t cols, std::int64_t levels);

/// RAFT's correlation pyramid (section 3.2, `core/corr.py`): the dot products of each position of
/// one feature map, a query, with the positions of another, the keys.
///
/// If the all-pairs volume fits in `most_bytes`, it is computed once. Otherwise each lookup
/// computes only the products near the positions that it samples, so time and memory are linear in
/// the number of queries for any flow. On a GPU, such a lookup synchronises once per level. The two
/// methods agree up to rounding.
class Correlation {
 public:
  /// `queries` and `keys` are `[N, C, h, w]`, float32.
  Correlation(const at::Tensor& queries, const at::Tensor& keys, std::int64_t levels,
              std::int64_t radius, std::int64_t most_bytes);

  /// Samples a window around `coords` `[N, 2, h, w]`, which are positions (x, y) among the keys.
  /// The result is `[N, levels * (2 radius + 1)^2, h, w]`, channels last; within a level, the x
  /// offset is the slow index. Samples outside the map or at non-finite positions are zero.
  at::Tensor lookup(const at::Tensor& coords) const;

 private:
  std::int64_t radius_;
  std::vector<at::Tensor> volumes_;  ///< per level `[N h w, 1, rows, cols]`; empty if too large
  at::Tensor query_tiles_;           ///< without volumes: `[tiles, queries, C]`
  std::vector<at::Tensor> keys_;     ///< without volumes: per level `[N, rows + 2, cols + 2, C]`
};

}  // namespace oasis::flow
