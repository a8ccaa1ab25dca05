#include "nn/attention/mask/block_mask.h"

#include <ATen/ATen.h>
#include <c10/core/InferenceMode.h>

namespace oasis::nn {
namespace {

/// The target number of queries per box; a box has fewer than twice as many. Small boxes waste less
/// arithmetic on masked pairs, and large ones need fewer kernel launches.
constexpr std::int64_t kCpuBlockQueries = 96;
constexpr std::int64_t kGpuBlockQueries = 384;
constexpr std::int64_t kMostMergedQueries = 4096;

MaskBlock block_on(c10::Device device, const MaskBlock& block) {
  return {block.queries.to(device), block.keys.to(device),
          block.mask.defined() ? block.mask.to(device) : block.mask, block.pairs};
}

/// Two unmasked blocks with the same keys can be merged: that adds no work, and the keys are
/// gathered only once.
bool can_merge(const MaskBlock& a, const MaskBlock& b) {
  return !a.mask.defined() && !b.mask.defined() &&
         a.queries.numel() + b.queries.numel() <= kMostMergedQueries && a.keys.equal(b.keys);
}

}  // namespace

BlockMask::BlockMask(const AttentionPattern& pattern, const TokenGrid& grid, c10::Device device,
                     std::int64_t cache_bytes)
    : finder_(std::make_unique<BlockFinder>(pattern, grid)), grid_(grid), device_(device) {
  const c10::InferenceMode usable_in_training(false);
  const std::int64_t wanted = device.is_cpu() ? kCpuBlockQueries : kGpuBlockQueries;
  for (const at::Tensor& queries : finder_->split(wanted, 2 * wanted)) {
    const MaskBlock next = finder_->block(queries);
    pairs_ += next.pairs;
    const bool merges = !stored_.empty() && can_merge(stored_.back(), next);
    const auto size =
        static_cast<std::int64_t>(queries.nbytes() + (merges ? 0 : next.keys.nbytes()) +
                                  (next.mask.defined() ? next.mask.nbytes() : 0));
    if (!unstored_.empty() || bytes_ + size > cache_bytes) {
      unstored_.push_back(queries);
      continue;
    }
    bytes_ += size;
    if (merges) {
      stored_.back().queries = at::cat({stored_.back().queries, queries});
      stored_.back().pairs += next.pairs;
    } else {
      stored_.push_back(next);
    }
  }
  for (MaskBlock& stored : stored_) stored = block_on(device, stored);
  if (unstored_.empty()) finder_.reset();
}

MaskBlock BlockMask::block(std::size_t index) const {
  if (index < stored_.size()) return stored_[index];
  return block_on(device_, finder_->block(unstored_.at(index - stored_.size())));
}

}  // namespace oasis::nn
