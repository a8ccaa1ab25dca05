#pragma once

#include <cstddef>
#include <filesystem>
#include <functional>
#include <string>

namespace oasis {

/// Returns a file's hash as "sha256:<hex>". Throws `oasis::Error` (unreadable_input) if the file
/// cannot be read. `poll` is called after each block with the number of bytes in that block, and
/// may throw to cancel the hashing.
std::string file_hash(const std::filesystem::path& path,
                      const std::function<void(std::size_t)>& poll = {});

/// A fast, non-cryptographic hash (`std::hash`), for cache keys and checksums.
std::size_t hash_text(const std::string& text);

}  // namespace oasis
