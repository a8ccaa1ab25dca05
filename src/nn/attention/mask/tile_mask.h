#pragma once

#include <ATen/core/Tensor.h>
#include <c10/core/Device.h>

#include <cstdint>

#include "nn/attention/mask/mask_cache.h"

namespace oasis::nn {

/// A pattern's mask on one grid, in the form that the CUDA kernels of masked attention read
/// (`kernels::MaskTiles`). Immutable.
class TileMask {
 public:
  /// The arrays of `kernels::MaskTiles`, as int32 tensors on `device()`.
  struct Tables {
    at::Tensor own, first_step, steps, offsets, bits;
  };

  /// Throws the same errors as `BlockMask`. If the tables would exceed `cache_bytes`, none are kept
  /// and `fits()` is false.
  TileMask(const AttentionPattern& pattern, const TokenGrid& grid, c10::Device device,
           std::int64_t cache_bytes = kMaskCacheBytes / 2, bool transposed = false);

  const TokenGrid& grid() const { return grid_; }
  c10::Device device() const { return device_; }
  bool fits() const { return tables_.own.defined(); }
  const Tables& tables() const { return tables_; }
  std::int64_t bytes() const { return bytes_; }
  /// The number of (query, key) logits that one pass over the tiles computes, including masked
  /// ones.
  std::int64_t computed_pairs() const { return computed_pairs_; }

 private:
  TokenGrid grid_;
  c10::Device device_;
  Tables tables_;
  std::int64_t bytes_ = 0;
  std::int64_t computed_pairs_ = 0;
};

/// Tiles of keys with the queries that attend to them, for the gradients of keys and values.
class TransposedTileMask : public TileMask {
 public:
  TransposedTileMask(const AttentionPattern& pattern, const TokenGrid& grid, c10::Device device,
                     std::int64_t cache_bytes = kMaskCacheBytes / 2)
      : TileMask(pattern, grid, device, cache_bytes, /*transposed=*/true) {}
};

}  // namespace oasis::nn
