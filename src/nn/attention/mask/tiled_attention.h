#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "nn/attention/mask/tile_mask.h"

namespace oasis::nn {

/// Whether the CUDA kernels of masked attention support this dtype and head dim on `device`.
bool has_tile_kernels(c10::Device device, at::ScalarType dtype, std::int64_t head_dim);

/// Runs one pattern's masked attention with the CUDA kernels (one launch forward, three backward),
/// and caches the mask's tiles. Thread-safe.
class TiledAttention {
 public:
  /// Like `AttentionPattern::attend`, but returns nullopt if no kernel supports the inputs or the
  /// mask. On a GPU it warns once about that case, and once about a mask that saves no work.
  std::optional<at::Tensor> attend(const AttentionPattern& pattern, const at::Tensor& q,
                                   const at::Tensor& k, const at::Tensor& v, const TokenGrid& grid);

 private:
  std::nullopt_t decline(const AttentionPattern& pattern, const std::string& reason);

  std::once_flag declined_, found_dense_;
  MaskCache<TileMask> by_query_{kMaskCacheBytes / 2};
  MaskCache<TransposedTileMask> by_key_{kMaskCacheBytes / 2};
};

}  // namespace oasis::nn
