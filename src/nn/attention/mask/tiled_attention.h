#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "nn/attention/mask/tile_mask.h"

namespace oasis::nn {

/// Whether the CUDA kernels of masked attention run such heads on `device`.
bool has_tile_kernels(c10::Device device, at::ScalarType dtype, std::int64_t head_dim);

/// Attention under the mask of one pattern by the CUDA kernels: one launch forward, three backward.
/// It caches the mask's tiles. Thread-safe.
class TiledAttention {
 public:
  /// As `AttentionPattern::attend`, or nothing if there is no kernel for the inputs or the mask.
  /// On a GPU it warns once of that, and once of a mask that saves nothing.
  std::optional<at::Tensor> attend(const AttentionPattern& pattern, const at::Tensor& q,
                                   const at::Tensor& k, const at::Tensor& v, const TokenGrid& grid);

 private:
  std::nullopt_t decline(const AttentionPattern& pattern, const std::string& reason);

  std::once_flag declined_, found_dense_;
  MaskCache<TileMask> by_query_{kMaskCacheBytes / 2};
  MaskCache<TransposedTileMask> by_key_{kMaskCacheBytes / 2};
};

}  // namespace oasis::nn
