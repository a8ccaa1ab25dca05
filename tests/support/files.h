#pragma once

#include <filesystem>
#include <string>

namespace oasis::test {

/// The bytes of a file; empty if it cannot be read.
std::string read_file(const std::filesystem::path& path);

/// Writes `bytes` to `path`, and creates missing parent folders.
void write_file(const std::filesystem::path& path, const std::string& bytes);

}  // namespace oasis::test
