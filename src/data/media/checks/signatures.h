#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <mutex>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "data/media/checks/thumbnail.h"
#include "data/media/clip_search.h"

namespace oasis::data {

/// A cache of clip signatures: thumbnails of a few frames per clip, decoded on first use.
class Signatures {
 public:
  /// The file `cache` keeps thumbnails until their source changes; empty: they are not kept.
  explicit Signatures(std::filesystem::path cache = {}, std::int64_t threads = 2);
  /// Saves the cache.
  ~Signatures();
  Signatures(const Signatures&) = delete;
  Signatures& operator=(const Signatures&) = delete;

  /// The thumbnails at rising positions of a clip; empty ones where it has no readable frame.
  /// Thread-safe.
  std::vector<Thumbnail> of(const FoundClip& clip, const std::vector<std::int64_t>& places);

  /// Calls `work` for 0 to count - 1 on several threads, and shows the progress.
  void for_each(std::size_t count, const std::function<void(std::size_t)>& work) const;

 private:
  void load();
  void save() const;

  std::filesystem::path cache_;
  std::int64_t threads_;
  std::mutex mutex_;
  std::unordered_map<std::uint64_t, Thumbnail> known_;
  std::unordered_set<std::uint64_t> unreadable_;  ///< not cached: the cause may be temporary
  bool loaded_ = false;
  bool changed_ = false;
};

}  // namespace oasis::data
