#include "train/run/append_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <system_error>

#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::train {

AppendFile::AppendFile(std::filesystem::path path, std::uint64_t size) : path_(std::move(path)) {
  std::error_code ignored;  // a failure here is reported when the file is opened
  std::filesystem::create_directories(path_.parent_path(), ignored);
  file_ = ::open(path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
  if (file_ >= 0 && ::ftruncate(file_, static_cast<off_t>(size)) == 0) return;
  const int reason = errno;
  if (file_ >= 0) ::close(file_);
  throw Error(fmt::format("{}: cannot be written: {}", path_.string(), std::strerror(reason)));
}

AppendFile::~AppendFile() {
  flush();
  ::close(file_);
}

void AppendFile::write(const std::string& bytes) { waiting_ += bytes; }

void AppendFile::flush() {
  std::size_t done = 0;
  while (done < waiting_.size()) {
    const ssize_t count = ::write(file_, waiting_.data() + done, waiting_.size() - done);
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) break;
    done += static_cast<std::size_t>(count);
  }
  const int reason = errno;
  waiting_.erase(0, done);
  const bool refused = !waiting_.empty();
  if (refused && !last_write_failed_) {
    log::warn(
        "{}: cannot be written: {}; the missing entries will be appended once writing succeeds",
        path_.string(), std::strerror(reason));
  }
  last_write_failed_ = refused;
}

}  // namespace oasis::train
