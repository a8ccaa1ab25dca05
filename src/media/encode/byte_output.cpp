#include "media/encode/byte_output.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstddef>
#include <cstring>
#include <utility>

#include "core/interrupt.h"
#include "media/file_kind.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::media {
namespace {

constexpr int kPollMilliseconds = 100;

int open_named_pipe(const std::filesystem::path& path) {
  for (bool is_told = false;;) {
    const int descriptor = ::open(path.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC);
    if (descriptor >= 0 || errno != ENXIO) return descriptor;
    if (!std::exchange(is_told, true)) log::info("waiting for a reader of {}", path.string());
    ::poll(nullptr, 0, kPollMilliseconds);
    throw_if_interrupted();
  }
}

/// Waits until a pipe or socket is writable, and returns how many bytes fit without blocking.
std::size_t wait_for_room(int descriptor) {
  pollfd wanted{descriptor, POLLOUT, 0};
  while (::poll(&wanted, 1, kPollMilliseconds) <= 0) throw_if_interrupted();
  int waiting = 0;
  const bool is_empty = ::ioctl(descriptor, FIONREAD, &waiting) == 0 && waiting == 0;
  return static_cast<std::size_t>(
      std::max(PIPE_BUF, is_empty ? ::fcntl(descriptor, F_GETPIPE_SZ) : 0));
}

}  // namespace

ByteOutput::ByteOutput(const std::filesystem::path& path) : name_(path.string()) {
  if (names_standard_output(path)) {
    name_ = "standard output";
    descriptor_ = ::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
  } else if (names_output_pipe(path)) {
    descriptor_ = open_named_pipe(path);
  } else {
    descriptor_ = ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
  }
  if (descriptor_ < 0) throw Error(fmt::format("cannot write {}: {}", name_, std::strerror(errno)));
  struct stat about {};
  may_block_ =
      ::fstat(descriptor_, &about) == 0 && (S_ISFIFO(about.st_mode) || S_ISSOCK(about.st_mode));
}

ByteOutput::~ByteOutput() { ::close(descriptor_); }

bool ByteOutput::write(std::string_view bytes) {
  for (std::string_view rest = bytes; !rest.empty();) {
    const std::size_t room = may_block_ ? wait_for_room(descriptor_) : rest.size();
    const ssize_t written = ::write(descriptor_, rest.data(), std::min(room, rest.size()));
    if (written >= 0) {
      rest.remove_prefix(static_cast<std::size_t>(written));
    } else if (errno == EPIPE || errno == ECONNRESET) {
      return false;
    } else if (errno != EINTR && errno != EAGAIN) {
      throw Error(
          fmt::format("cannot write {}: {}; is the disk full?", name_, std::strerror(errno)));
    }
  }
  size_ += bytes.size();
  return true;
}

}  // namespace oasis::media
