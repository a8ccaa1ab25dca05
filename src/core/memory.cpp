#include "core/memory.h"

#include <malloc.h>
#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <limits>
#include <optional>

#include "core/cgroups.h"

namespace oasis {
namespace fs = std::filesystem;
namespace {

/// The value of a line `key: N kB` of a file of /proc, in bytes; 0 if there is none.
std::int64_t read_kilobytes(const char* path, const std::string& key) {
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with(key + ":")) return std::atoll(line.c_str() + key.size() + 1) * 1024;
  }
  return 0;
}

/// A file that holds one number; nothing if it is not there or says "max".
std::optional<std::int64_t> read_number(const fs::path& path) {
  std::ifstream file(path);
  std::int64_t value = 0;
  return file >> value ? std::optional(value) : std::nullopt;
}

/// The bytes of a group's file cache, which Linux reclaims when the group needs memory. That
/// includes the active part, to which a file belongs as soon as it has been read twice.
std::int64_t file_cache(const fs::path& group) {
  std::ifstream file(group / "memory.stat");
  std::string key;
  std::int64_t own = 0;
  std::optional<std::int64_t> total;
  for (std::int64_t value = 0; file >> key >> value;) {
    if (key == "active_file" || key == "inactive_file") own += value;
    // In version 1 only the totals include the groups below, as the usage does.
    if (key == "total_active_file" || key == "total_inactive_file") {
      total = total.value_or(0) + value;
    }
  }
  return total.value_or(own);
}

std::atomic<std::int64_t> own_limit{0};

}  // namespace

void limit_memory(std::int64_t bytes) { own_limit = bytes; }

void keep_freed_memory() {
#ifdef __GLIBC__
  // Older glibc refuses a threshold above 32 MiB. There, mmap is turned off for all sizes instead.
  if (mallopt(M_MMAP_THRESHOLD, 1 << 30) == 0) mallopt(M_MMAP_MAX, 0);
  mallopt(M_TRIM_THRESHOLD, 2000 << 20);
  mallopt(M_TOP_PAD, 64 << 20);
#endif
}

std::int64_t memory_left_by_groups(std::istream& groups, const fs::path& root) {
  std::int64_t left = std::numeric_limits<std::int64_t>::max();
  for (const auto& [group, v2] : limiting_cgroups(groups, root, "memory")) {
    const auto most = read_number(group / (v2 ? "memory.max" : "memory.limit_in_bytes"));
    const auto used = read_number(group / (v2 ? "memory.current" : "memory.usage_in_bytes"));
    if (most && used) {
      const std::int64_t held = std::max<std::int64_t>(0, *used - file_cache(group));
      left = std::min(left, std::max<std::int64_t>(0, *most - held));
    }
  }
  return left;
}

std::int64_t available_memory() {
  std::int64_t left = read_kilobytes("/proc/meminfo", "MemAvailable");
  std::ifstream groups("/proc/self/cgroup");
  left = std::min(left, memory_left_by_groups(groups, "/sys/fs/cgroup"));
  rlimit addresses{};
  if (::getrlimit(RLIMIT_AS, &addresses) == 0 && addresses.rlim_cur != RLIM_INFINITY) {
    const auto most = static_cast<std::int64_t>(addresses.rlim_cur);
    left = std::min(left, std::max<std::int64_t>(0, most - process_memory("VmSize")));
  }
  if (own_limit > 0) {
    left = std::min(left, std::max<std::int64_t>(0, own_limit - process_memory("VmRSS")));
  }
  return left;
}

std::int64_t process_memory(const std::string& field) {
  return read_kilobytes("/proc/self/status", field);
}

}  // namespace oasis
