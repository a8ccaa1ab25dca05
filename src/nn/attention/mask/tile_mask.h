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
  /// int32, on `device()`.
  struct Tables {
    at::Tensor own, first_step, steps, offsets, bits;
  };

  /// Throws as `BlockMask`. If the tables would exceed `cache_bytes`, it keeps none.
  TileMask(const AttentionPattern& pattern, const TokenGrid& grid, c10::Device device,
           std::int64_t cache_bytes = kMaskCacheBytes / 2, bool transposed = false);

  const TokenGrid& grid() const { return grid_; }
  c10::Device device() const { return device_; }
  bool fits() const { return tables_.own.defined(); }
  const Tables& tables() const { return tables_; }
  std::int64_t bytes() const { return bytes_; }
  /// The pairs whose logit a pass over the tiles computes, masked or not.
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
