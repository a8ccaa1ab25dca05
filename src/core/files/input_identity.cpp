#include "core/files/input_identity.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <ctime>
#include <set>
#include <system_error>
#include <utility>

#include "core/files/playlist.h"
#include "core/files/sha256.h"
#include "core/files/shared_readings.h"
#include "core/interrupt.h"
#include "core/progress.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis {
namespace fs = std::filesystem;
namespace {

constexpr std::size_t kShortHashDigits = 16;

auto modification_time(const fs::path& path) {
  std::error_code error;
  return fs::last_write_time(path, error).time_since_epoch().count();
}

std::string size_and_time(const fs::path& path) {
  std::error_code error;
  return fmt::format("{}@{}", fs::file_size(path, error), modification_time(path));
}

std::string folder_hash(const fs::path& folder, InputIdentity::Filter filter,
                        const std::function<void(std::size_t)>& poll) {
  Sha256 hash;
  for (const fs::path& file : std::set<fs::path>(fs::directory_iterator(folder), {})) {
    if (!fs::is_regular_file(file) || !filter(file)) continue;
    hash.add(file.filename().string()).add("/").add(file_hash(file, poll));
  }
  return hash.finish();
}

/// Returns the cache key for the content hash of a file or folder. The key includes the latest
/// ctime, which programs cannot set back. It is empty (do not cache) if `path` changed in the
/// current clock tick, since a further write might not change the key.
std::string content_key(const fs::path& path) {
  using Time = std::pair<std::time_t, long>;
  const auto changed = [](const fs::path& file) {
    struct stat status {};
    return ::stat(file.c_str(), &status) == 0 ? Time(status.st_ctim.tv_sec, status.st_ctim.tv_nsec)
                                              : Time();
  };
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME_COARSE, &now);
  Time latest = changed(path);
  std::error_code no_folder;
  for (const auto& entry : fs::directory_iterator(path, no_folder)) {
    latest = std::max(latest, changed(entry.path()));
  }
  if (latest >= Time(now.tv_sec, now.tv_nsec)) return {};
  return fmt::format("content {} {}.{}", file_key(fs::canonical(path)), latest.first,
                     latest.second);
}

std::string content_hash(const fs::path& path, InputIdentity::Filter filter) try {
  if (is_playlist(path)) return {};
  constexpr std::size_t kMegabyte = 1'000'000;
  const auto megabytes = static_cast<std::int64_t>(total_bytes(path) / kMegabyte);
  // An input below 1 MB is not cached, because hashing it is as fast as a cache lookup.
  const std::string key = megabytes > 0 ? content_key(path) : "";
  if (auto known = key.empty() ? std::nullopt : find_shared_reading(key)) return std::move(*known);
  Progress progress("hashing", "MB", megabytes);
  progress.note(path.filename().string());
  std::size_t bytes = 0;
  const auto poll = [&](std::size_t block) {
    throw_if_interrupted();
    bytes += block;
    progress.update(static_cast<std::int64_t>(bytes / kMegabyte));
  };
  std::string hash =
      fs::is_directory(path) ? folder_hash(path, filter, poll) : file_hash(path, poll);
  progress.finish_if_shown();
  if (!key.empty()) share_reading(key, hash);
  return hash;
} catch (const std::exception& error) {
  throw_if_interrupted();
  // The video decoder reports an unreadable input to the user later, so only log it here.
  log::debug("{}", error.what());
  return {};
}

}  // namespace

std::string file_stamp(const fs::path& path, std::size_t (*hash)(const std::string&)) {
  std::error_code error;
  if (!fs::is_directory(path, error)) return size_and_time(path);
  std::set<std::string> lines;
  for (const auto& entry : fs::directory_iterator(path, error)) {
    lines.insert(entry.path().filename().string() + " " + size_and_time(entry.path()));
  }
  const std::string text = fmt::format("{}", fmt::join(lines, "\n"));
  return fmt::format("{} files, {:016x}", lines.size(), hash(text));
}

std::string file_key(const fs::path& path) {
  std::error_code error;
  const auto size = fs::file_size(path, error);
  if (!error) return fmt::format("{} {} {}", path.string(), size, modification_time(path));
  return fs::is_directory(path, error) ? path.string() + " " + file_stamp(path) : path.string();
}

std::string shallow_folder_key(const fs::path& folder, std::int64_t files) {
  return fmt::format("{} {} {}", folder.string(), files, modification_time(folder));
}

std::uintmax_t total_bytes(const fs::path& path) {
  std::error_code error;
  if (const auto size = fs::file_size(path, error); !error) return size;
  std::uintmax_t bytes = 0;
  for (const auto& entry : fs::directory_iterator(path, error)) {
    if (const auto size = entry.file_size(error); !error) bytes += size;
  }
  return bytes;
}

std::string short_hash(const std::string& text) {
  const std::string hash = Sha256().add(text).finish();
  return hash.substr(hash.find(':') + 1, kShortHashDigits);
}

InputIdentity::InputIdentity(fs::path path, Filter filter, bool hashes)
    : path_(std::move(path)), filter_(filter) {
  if (!hashes) known_->content.emplace();
}

const std::string& InputIdentity::stamp() const {
  if (known_->stamp.empty()) known_->stamp = file_stamp(path_);
  return known_->stamp;
}

const std::string& InputIdentity::content() const {
  // Read the stamp before hashing, so that a write during hashing makes the stamp outdated.
  stamp();
  std::optional<std::string>& content = known_->content;
  return content ? *content : content.emplace(content_hash(path_, filter_));
}

std::string InputIdentity::record(const std::string& name) const {
  return stamp_record(name) + content();
}

std::string InputIdentity::stamp_record(const std::string& name) const {
  return short_hash(name + "/" + stamp()) + "/";
}

bool InputIdentity::has_stamp(const std::string& stored, const std::string& name) const {
  return stored.starts_with(short_hash(name + "/" + stamp()));
}

bool InputIdentity::matches(const std::string& stored, const std::string& name) const {
  const std::string hash = stored.substr(stored.find('/') + 1);
  if (!has_stamp(stored, name)) return !hash.empty() && hash == content();
  // The size and time match, so reuse the stored content hash instead of reading the input. Ignore
  // a playlist's hash (stored by release 0.8.0), which does not cover the videos that it lists.
  if (!known_->content && !hash.empty() && !is_playlist(path_)) known_->content = hash;
  return true;
}

}  // namespace oasis
