#include "core/files/shared_readings.h"

#include <fmt/format.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "core/environment.h"
#include "core/files/file_hash.h"
#include "oasis/core/log.h"
#include "oasis/core/version.h"

namespace oasis {
namespace {

std::filesystem::path file_of_reading(const std::string& key) {
  const std::filesystem::path folder =
      from_environment("OASIS_CLIP_CACHE_DIR", in_user_cache("oasis/clips"));
  return folder.empty() ? folder : folder / fmt::format("{:016x}", hash_text(key));
}

/// The checksum of a cache entry. It covers the OASIS version, so that entries of another version,
/// which may read clips differently, are cache misses.
std::string reading_checksum(const std::string& key, const std::string& bytes) {
  return fmt::format("{:016x}", hash_text(version() + key + bytes));
}

}  // namespace

std::optional<std::string> find_shared_reading(const std::string& key) {
  const std::filesystem::path path = file_of_reading(key);
  if (std::error_code error; !is_regular_file(path, error)) return std::nullopt;
  std::ifstream file(path, std::ios::binary);
  std::string checksum;
  std::getline(file, checksum);
  std::ostringstream bytes;
  bytes << file.rdbuf();
  return checksum == reading_checksum(key, bytes.str()) ? std::optional(bytes.str()) : std::nullopt;
}

void share_reading(const std::string& key, const std::string& bytes) {
  const std::filesystem::path path = file_of_reading(key);
  std::error_code error;
  create_directories(path.parent_path(), error);
  std::filesystem::remove(path, error);
  std::ofstream file(path, std::ios::binary);
  file << reading_checksum(key, bytes) << '\n' << bytes << std::flush;
  if (!file) log::debug("the clip cache cannot store {}", path.string());
}

}  // namespace oasis
