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
  /// Thumbnails are stored in the file `cache`, and stay valid until their source changes. If
  /// `cache` is empty, they are not saved there. `shared` also uses the user's cache.
  explicit Signatures(std::filesystem::path cache = {}, std::int64_t threads = 2,
                      bool shared = false);
  /// Saves the cache.
  ~Signatures();
  Signatures(const Signatures&) = delete;
  Signatures& operator=(const Signatures&) = delete;

  /// Returns the thumbnails of the frames at the ascending positions `places`. A missing or
  /// unreadable frame yields an empty thumbnail. Thread-safe.
  std::vector<Thumbnail> of(const FoundClip& clip, const std::vector<std::int64_t>& places);

  /// Calls `work` for 0 to count - 1 on several threads, and shows the progress.
  void for_each(std::size_t count, const std::function<void(std::size_t)>& work) const;

 private:
  void load();
  void save() const;

  std::filesystem::path cache_;
  std::int64_t threads_;
  bool shared_;
  std::mutex mutex_;
  std::unordered_map<std::uint64_t, Thumbnail> known_;
  /// Keys of frames that failed to decode; not saved, since the cause may be temporary.
  std::unordered_set<std::uint64_t> unreadable_;
  bool loaded_ = false;
  bool changed_ = false;
};

}  // namespace oasis::data
