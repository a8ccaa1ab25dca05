#pragma once

#include <optional>
#include <string>

// The user's cache of what was read from clips, which all runs share. Each entry is a file with a
// checksum, so a damaged, unwritable or concurrently used cache only causes misses.
namespace oasis {

/// `key` must name everything that the reading depends on.
std::optional<std::string> find_shared_reading(const std::string& key);
void share_reading(const std::string& key, const std::string& bytes);

}  // namespace oasis
