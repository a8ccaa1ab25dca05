#pragma once

#include <ATen/core/Tensor.h>
#include <c10/core/Device.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "nn/attention/mask/block_finder.h"
#include "nn/attention/mask/mask_cache.h"

namespace oasis::nn {

/// A pattern's mask on one grid, in blocks, so that its empty parts cost nothing.
///
/// Blocks are stored up to `cache_bytes`; the rest are evaluated again on every use, so memory
/// stays bounded for dense patterns too. Immutable. The pattern must outlive it.
class BlockMask {
 public:
  using Block = MaskBlock;

  /// Throws the same errors as `mask_rows`, and also throws for an empty grid.
  BlockMask(const AttentionPattern& pattern, const TokenGrid& grid, c10::Device device,
            std::int64_t cache_bytes = kMaskCacheBytes);

  const TokenGrid& grid() const { return grid_; }
  c10::Device device() const { return device_; }
  std::int64_t pairs() const { return pairs_; }  ///< (query, key) pairs in the mask
  std::int64_t bytes() const { return bytes_; }  ///< memory used by the stored blocks

  /// The number of blocks. Every token is a query of exactly one block, and the tensors of a block
  /// are on `device()`.
  std::size_t size() const { return stored_.size() + unstored_.size(); }
  Block block(std::size_t index) const;

 private:
  std::unique_ptr<const BlockFinder> finder_;  ///< null unless some blocks are not stored
  TokenGrid grid_;
  c10::Device device_;
  std::vector<Block> stored_;         ///< the leading blocks that fit in `cache_bytes`
  std::vector<at::Tensor> unstored_;  ///< the queries of the remaining blocks, on the CPU
  std::int64_t pairs_ = 0;
  std::int64_t bytes_ = 0;
};

using BlockMaskCache = MaskCache<BlockMask>;

}  // namespace oasis::nn
