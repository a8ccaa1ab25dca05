#pragma once

#include <optional>
#include <string>

// A per-user disk cache of values that are slow to compute from clips, such as content hashes,
// thumbnails and index entries. All runs share it. Each entry is a file with a checksum, so damage,
// missing write permission or concurrent use only cause cache misses.
namespace oasis {

/// Returns the bytes that `share_reading` cached under `key`, or nullopt on a cache miss. `key`
/// must include everything that the cached value depends on.
std::optional<std::string> find_shared_reading(const std::string& key);
void share_reading(const std::string& key, const std::string& bytes);

}  // namespace oasis
