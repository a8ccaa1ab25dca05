#include "core/files/file_hash.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <fstream>
#include <functional>
#include <system_error>
#include <vector>

#include "core/files/sha256.h"
#include "core/files/special_file.h"
#include "oasis/core/error.h"

namespace oasis {
namespace {

std::string state_of_file(const std::filesystem::path& path) {
  std::error_code error;
  const auto size = std::filesystem::file_size(path, error);
  const auto time = std::filesystem::last_write_time(path, error);
  return fmt::format("{}@{}", size, time.time_since_epoch().count());
}

}  // namespace

std::string file_hash(const std::filesystem::path& path) {
  refuse_special_file(path);
  std::ifstream file(path, std::ios::binary);
  if (!file) {
    throw Error(ExitCode::unreadable_input, fmt::format("{}: cannot be opened", path.string()));
  }
  Sha256 hash;
  std::vector<char> buffer(1 << 20);
  while (file.read(buffer.data(), static_cast<std::streamsize>(buffer.size())), file.gcount() > 0) {
    hash.add({buffer.data(), static_cast<std::size_t>(file.gcount())});
  }
  return hash.finish();
}

std::string file_key(const std::filesystem::path& path) {
  std::error_code no_size, no_time;
  const auto size = std::filesystem::file_size(path, no_size);
  const auto time = std::filesystem::last_write_time(path, no_time).time_since_epoch().count();
  return no_size || no_time ? path.string() : fmt::format("{} {} {}", path.string(), size, time);
}

std::size_t hash_text(const std::string& text) { return std::hash<std::string>()(text); }

std::string file_state(const std::filesystem::path& path, std::size_t (*hash)(const std::string&)) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) return state_of_file(path);
  std::vector<std::string> lines;
  for (const auto& entry : std::filesystem::directory_iterator(path, error)) {
    lines.push_back(entry.path().filename().string() + " " + state_of_file(entry.path()));
  }
  std::sort(lines.begin(), lines.end());
  const std::string text = fmt::format("{}", fmt::join(lines, "\n"));
  return fmt::format("{} files, {:016x}", lines.size(), hash(text));
}

}  // namespace oasis
