#include "core/files/hash_cache.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <chrono>
#include <cstdint>
#include <fstream>
#include <optional>
#include <system_error>
#include <thread>

#include "core/environment.h"
#include "core/files/file_hash.h"
#include "core/files/file_lock.h"
#include "core/files/write_file.h"
#include "core/uncounted_work.h"
#include "core/work_step.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis {
namespace {

struct FileStamp {
  std::string inode;
  std::string state;  ///< the size, mtime and ctime, as a string without spaces
  /// The ctime in nanoseconds. Unlike the mtime, a program cannot set it to an earlier value.
  std::int64_t changed;
};

std::optional<FileStamp> stamp_of(const std::filesystem::path& file) {
  struct stat status {};
  if (::stat(file.c_str(), &status) != 0) return std::nullopt;
  const std::int64_t changed = status.st_ctim.tv_sec * 1'000'000'000 + status.st_ctim.tv_nsec;
  return FileStamp{std::to_string(status.st_ino),
                   fmt::format("{}@{}.{}@{}", status.st_size, status.st_mtim.tv_sec,
                               status.st_mtim.tv_nsec, changed),
                   changed};
}

/// Lets an interrupt end a long wait, in programs that have nothing to save first.
void allow_interrupt() {
  const UncountedWork uncounted;
  work_step();
}

}  // namespace

std::string HashCache::remembered(const std::filesystem::path& file) const {
  const auto stamp = stamp_of(file);
  if (!stamp || folder_.empty()) return {};
  // Trust the cached hash only if it was written strictly after the file last changed. Timestamps
  // are coarse, so a change within the same clock tick would go unnoticed.
  const auto written = stamp_of(folder_ / stamp->inode);
  if (!written || written->changed <= stamp->changed) return {};
  constexpr std::size_t hash_length = 71;
  std::string state, hash;
  std::ifstream(folder_ / stamp->inode) >> state >> hash;
  return state == stamp->state && hash.size() == hash_length ? hash : std::string();
}

std::string HashCache::hash(const std::filesystem::path& file) const {
  if (std::string known = remembered(file); !known.empty()) return known;
  const auto stamp = stamp_of(file);
  if (!stamp || folder_.empty()) return refresh(file);
  const std::filesystem::path lock_file = folder_ / (stamp->inode + ".lock");
  std::optional<FileLock> lock;
  try {
    lock.emplace(lock_file);
  } catch (const Error&) {  // The cache is read-only.
    return refresh(file);
  }
  constexpr int silent_tries = 500;
  for (int tries = 0; lock->take() == FileLock::Holder::others; ++tries) {
    if (tries == silent_tries) log::info("waiting for another process to hash {}", file.string());
    allow_interrupt();
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  std::string hash = remembered(file);
  if (hash.empty()) hash = refresh(file);
  std::error_code ignored;
  std::filesystem::remove(lock_file, ignored);
  return hash;
}

std::string HashCache::peek(const std::filesystem::path& file) const {
  const std::string known = remembered(file);
  return known.empty() ? file_hash(file) : known;
}

std::string HashCache::refresh(const std::filesystem::path& file) const {
  // Read the timestamps before hashing, so that a write during hashing invalidates the record.
  const auto stamp = stamp_of(file);
  std::string hash = file_hash(file, [](std::size_t) { allow_interrupt(); });
  if (!stamp || folder_.empty()) return hash;
  std::error_code reported_below;
  std::filesystem::create_directories(folder_, reported_below);
  try {
    write_file(folder_ / stamp->inode, fmt::format("{} {}\n", stamp->state, hash));
  } catch (const Error& error) {
    log::debug("{}", error.what());
  }
  return hash;
}

HashCache known_hashes() {
  const std::filesystem::path models = installed_models_folder();
  return HashCache(models.empty() ? models : models / ".hashes");
}

}  // namespace oasis
