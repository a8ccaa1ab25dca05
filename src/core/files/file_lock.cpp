#include "core/files/file_lock.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <system_error>
#include <utility>

#include "core/files/file_error.h"
#include "oasis/core/error.h"

namespace oasis {

FileLock::FileLock(std::filesystem::path path, const char* advice)
    : path_(std::move(path)), advice_(advice) {
  std::error_code told_below;
  std::filesystem::create_directories(path_.parent_path(), told_below);
  open();
}

void FileLock::open() {
  constexpr int flags = O_RDWR | O_CREAT | O_CLOEXEC;
  file_ = ::open(path_.c_str(), flags | O_EXCL, 0666);
  created_ = file_ >= 0;
  if (!created_) file_ = ::open(path_.c_str(), flags, 0666);
  if (file_ >= 0) return;
  throw FileError(path_.string() + " cannot be created", errno, std::string("; ") + advice_);
}

FileLock::~FileLock() { ::close(file_); }

FileLock::Holder FileLock::take() {
  constexpr int kAttempts = 100;
  for (int attempt = 1;; ++attempt) {
    while (::flock(file_, LOCK_EX | LOCK_NB) != 0) {
      if (errno != EINTR) return errno == EWOULDBLOCK ? Holder::others : Holder::unknown;
    }
    // Check that the locked file is still the one at `path_`, since the previous holder may have
    // deleted it after we opened it. On NFS, a deleted file has a stale handle or another name.
    struct stat locked {};
    struct stat named {};
    if (::fstat(file_, &locked) == 0 && ::stat(path_.c_str(), &named) == 0 &&
        locked.st_ino == named.st_ino) {
      return Holder::us;
    }
    if (attempt == kAttempts) return Holder::unknown;
    ::close(file_);
    open();
  }
}

std::string FileLock::text() const {
  std::array<char, 512> bytes{};
  const ssize_t count = ::pread(file_, bytes.data(), bytes.size(), 0);
  return {bytes.data(), static_cast<std::size_t>(std::max<ssize_t>(count, 0))};
}

bool FileLock::write(const std::string& text) const {
  return ::ftruncate(file_, 0) == 0 &&
         ::pwrite(file_, text.data(), text.size(), 0) == static_cast<ssize_t>(text.size());
}

}  // namespace oasis
