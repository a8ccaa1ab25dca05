#include "core/files/name_beside.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <functional>

namespace oasis {
namespace {

/// Returns the maximum length of a file name in `folder`, in bytes.
std::size_t name_limit(const std::filesystem::path& folder) {
  const long stated = ::pathconf(folder.empty() ? "." : folder.c_str(), _PC_NAME_MAX);
  return stated > 0 ? std::min<std::size_t>(static_cast<std::size_t>(stated), NAME_MAX) : NAME_MAX;
}

}  // namespace

std::filesystem::path name_beside(const std::filesystem::path& path, const std::string& suffix) {
  std::filesystem::path beside = path.has_filename() ? path : path.parent_path();
  const std::string name = beside.filename().string();
  if (name.size() + suffix.size() > name_limit(beside.parent_path())) {
    std::size_t end = std::min<std::size_t>(name.size(), 80);
    // Do not cut inside a UTF-8 character.
    while (end > 0 && end < name.size() && (name[end] & 0xC0) == 0x80) --end;
    beside.replace_filename(
        fmt::format("{}-{:016x}", name.substr(0, end), std::hash<std::string>()(name)));
  }
  beside += suffix;
  return beside;
}

}  // namespace oasis
