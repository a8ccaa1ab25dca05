#pragma once

#include <cstddef>
#include <filesystem>
#include <string>

namespace oasis {

/// Returns a file's hash as "sha256:<hex>". Throws `oasis::Error` (unreadable_input) if the file
/// cannot be read. `poll` is called after each block, and may throw to cancel.
std::string file_hash(const std::filesystem::path& path, void (*poll)() = nullptr);

std::size_t hash_text(const std::string& text);

}  // namespace oasis
