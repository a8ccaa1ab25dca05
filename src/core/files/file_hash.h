#pragma once

#include <cstddef>
#include <filesystem>
#include <string>

namespace oasis {

/// Returns a file's hash as "sha256:<hex>". Throws `oasis::Error` (unreadable_input) if the file
/// cannot be opened.
std::string file_hash(const std::filesystem::path& path);

/// Returns a cache key that identifies a file without reading it: its path, size and modification
/// time, or only the path if the other two are unavailable.
std::string file_key(const std::filesystem::path& path);

std::size_t hash_text(const std::string& text);

/// Returns a string that changes when a file, or any file of a folder, is written to. It is built
/// from sizes and modification times; for a folder, `hash` condenses the list of its files.
std::string file_state(const std::filesystem::path& path,
                       std::size_t (*hash)(const std::string&) = hash_text);

}  // namespace oasis
