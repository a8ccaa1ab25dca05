#include "core/files/rename_path.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdint>
#include <random>
#include <thread>

#include "oasis/core/error.h"

namespace oasis {
namespace fs = std::filesystem;

std::error_code try_rename(const fs::path& from, const fs::path& to) {
  for (int retries = 25;; --retries) {
    std::error_code error;
    fs::rename(from, to, error);
    const int code = error.value();
    const bool may_pass = code == EACCES || code == EPERM || code == EBUSY || code == ETXTBSY ||
                          code == EAGAIN || code == EINTR || code == EIO;
    if (!may_pass || retries == 0) return error;
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
  }
}

void rename_path(const fs::path& from, const fs::path& to) {
  if (const std::error_code error = try_rename(from, to)) {
    throw FileError(fmt::format("cannot rename {} to {}", from.string(), to.string()),
                    error.value());
  }
}

WorkKept::WorkKept(const FileError& cause, const fs::path& part, const fs::path& target)
    : FileError(
          cause,
          fmt::format("; the finished work is kept in {}: to use it, {}rename it to {}",
                      part.string(),
                      ::access(target.c_str(), F_OK) == 0 ? "move the existing one away, and " : "",
                      target.string())),
      kept(part) {}

void rename_finished(const fs::path& part, const fs::path& target) {
  if (const std::error_code error = try_rename(part, target)) {
    const std::string what = "the rename to " + target.string() + " failed";
    if (std::error_code unknown; !fs::exists(part, unknown) && !unknown) {
      throw FileError(what, error.value());
    }
    throw WorkKept({what, error.value()}, part, target);
  }
}

bool is_mount_point(const fs::path& path) {
  constexpr std::uint64_t mount_root = 0x2000;  // STATX_ATTR_MOUNT_ROOT, which glibc 2.28 lacks
  struct statx about {};
  if (::statx(AT_FDCWD, path.c_str(), 0, 0, &about) == 0 &&
      ((about.stx_attributes | about.stx_attributes_mask) & mount_root) != 0) {
    return (about.stx_attributes & mount_root) != 0;
  }
  // Before Linux 5.8, statx does not report mount points. Compare the device with the parent
  // folder's instead, which misses bind mounts within one file system.
  struct stat own {};
  struct stat parent {};
  return ::stat(path.c_str(), &own) == 0 && ::stat((path / "..").c_str(), &parent) == 0 &&
         own.st_dev != parent.st_dev;
}

fs::path resolve_output_folder(const fs::path& output) {
  fs::path path = output.has_filename() ? output : output.parent_path();
  if (path.filename() == "." && path.has_parent_path()) path = path.parent_path();
  if (std::error_code error; fs::is_symlink(path, error)) {
    if (!fs::exists(path, error)) {
      throw Error(ExitCode::usage,
                  fmt::format("{} is a link to {}, which does not exist: create that folder",
                              path.string(), fs::read_symlink(path).string()));
    }
    if (!fs::is_directory(path) || !fs::is_empty(path, error)) return path;
    path = fs::canonical(path);
  }
  if (path != "." && !is_mount_point(path)) return path;
  throw Error(ExitCode::usage,
              fmt::format("{} cannot be replaced by a finished folder, because it is {}: choose a "
                          "new folder inside it",
                          output.string(), path == "." ? "the current folder" : "a mount point"));
}

std::string random_name() {
  std::random_device source;
  return fmt::format("{:08x}{:08x}", source(), source());
}

}  // namespace oasis
