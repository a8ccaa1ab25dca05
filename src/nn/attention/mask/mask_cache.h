#pragma once

#include <c10/core/Device.h>

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <list>
#include <memory>
#include <mutex>

#include "oasis/nn/attention_pattern.h"

namespace oasis::nn {

/// How much memory the masks of one pattern may keep on one device.
inline constexpr std::int64_t kMaskCacheBytes = std::int64_t{256} << 20;

/// Caches the masks of one pattern by grid and device. The least recently used masks of a device
/// are evicted when that device's masks exceed `cache_bytes`. Thread-safe.
template <class Mask>
class MaskCache {
 public:
  explicit MaskCache(std::int64_t cache_bytes = kMaskCacheBytes) : cache_bytes_(cache_bytes) {}

  std::shared_ptr<const Mask> get(const AttentionPattern& pattern, const TokenGrid& grid,
                                  c10::Device device) {
    const std::lock_guard lock(mutex_);
    const auto found = std::ranges::find_if(
        masks_, [&](const auto& mask) { return mask->grid() == grid && mask->device() == device; });
    if (found != masks_.end()) {
      masks_.splice(masks_.begin(), masks_, found);
      return masks_.front();
    }
    masks_.push_front(std::make_shared<const Mask>(pattern, grid, device, cache_bytes_));
    std::int64_t bytes = 0;
    for (auto mask = masks_.begin(); mask != masks_.end();) {
      const bool here = (*mask)->device() == device;
      if (here) bytes += (*mask)->bytes();
      mask = here && bytes > cache_bytes_ ? masks_.erase(mask) : std::next(mask);
    }
    return masks_.front();
  }

 private:
  std::int64_t cache_bytes_;
  std::mutex mutex_;
  std::list<std::shared_ptr<const Mask>> masks_;  ///< most recently used first
};

}  // namespace oasis::nn
