#include "catalogue/part_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <functional>
#include <map>
#include <regex>
#include <utility>

#include "core/files/clean_up.h"
#include "core/files/rename_path.h"

namespace oasis::catalogue {
namespace fs = std::filesystem;

std::int64_t size_or_zero(const fs::path& file) {
  std::error_code error;
  const auto size = fs::file_size(file, error);
  return error ? 0 : static_cast<std::int64_t>(size);
}

std::vector<fs::path> parts_of(const fs::path& target) {
  // Matches ".RANDOM.part", and the plain ".part" that older versions wrote.
  static const std::regex suffix(R"((\.[0-9a-f]{16})?\.part)");
  const std::string stem = target.filename();
  std::multimap<std::int64_t, fs::path, std::greater<>> by_size;
  std::error_code no_folder;
  for (const fs::path& path : fs::directory_iterator(target.parent_path(), no_folder)) {
    const std::string name = path.filename();
    if (name.starts_with(stem) && std::regex_match(name.substr(stem.size()), suffix)) {
      by_size.emplace(size_or_zero(path), path);
    }
  }
  std::vector<fs::path> parts;
  parts.reserve(by_size.size());
  for (const auto& each : by_size) parts.push_back(each.second);
  return parts;
}

PartFile::PartFile(fs::path target, Others others)
    : target_(std::move(target)), path_(target_.string() + "." + random_name() + ".part") {
  for (const fs::path& part : parts_of(target_)) {
    if (others == Others::discard) clean_up(part);
    if (others == Others::resume && !try_rename(part, path_)) others = Others::discard;
  }
  file_ = ::open(path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
  if (file_ < 0) fail(errno);
  bytes_ = size_or_zero(path_);
}

PartFile::~PartFile() {
  if (file_ >= 0) ::close(file_);
  if (bytes_ == 0) clean_up(path_);
}

void PartFile::begin_anew() {
  // Truncate by path, not by descriptor. If another process has taken over the file by renaming it,
  // this fails instead of destroying that process's data.
  if (bytes_ > 0 && ::truncate(path_.c_str(), 0) != 0) fail(errno);
  bytes_ = 0;
}

int PartFile::append(const char* data, std::size_t count) {
  if (is_taken()) return ENOENT;
  for (const char* end = data + count; data < end;) {
    const ssize_t written = ::pwrite(file_, data, static_cast<std::size_t>(end - data), bytes_);
    if (written <= 0) return written < 0 ? errno : ENOSPC;
    data += written;
    bytes_ += written;
    has_grown_ = true;
  }
  return 0;
}

void PartFile::finish() {
  if (::fsync(file_) != 0 || ::close(std::exchange(file_, -1)) != 0) fail(errno);
  try {
    rename_finished(path_, target_);
  } catch (const Error&) {
    throw_if_taken();
    throw;
  }
  for (const fs::path& part : parts_of(target_)) clean_up(part);
}

bool PartFile::is_taken() const {
  return ::access(path_.c_str(), F_OK) != 0 && (errno == ENOENT || errno == ESTALE);
}

void PartFile::throw_if_taken() const {
  if (is_taken()) throw PartTaken(target_.string() + ": another process took over its download");
}

void PartFile::fail(int error) const {
  // Check for a takeover by another process, unless our file was never created.
  if (file_ >= 0 || bytes_ > 0) throw_if_taken();
  const char* advice = error == ENOSPC || error == EDQUOT
                           ? "free some disk space, or link the folder to another disk"
                           : "check the folder's permissions, or set OASIS_MODELS_DIR";
  throw Error(
      fmt::format("{} cannot be written: {}: {}", path_.string(), std::strerror(error), advice));
}

}  // namespace oasis::catalogue
