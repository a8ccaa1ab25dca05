#include "core/files/read_file.h"

#include <c10/util/ScopeExit.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "core/files/input_limits.h"

namespace oasis {

std::string read_bounded_file(const std::filesystem::path& path, std::size_t max_bytes,
                              std::string_view format, ExitCode code) {
  const auto failure = [&](const char* what) {
    const int cause = errno;
    return Error(code, fmt::format("{}: {} ({})", path.string(), what, std::strerror(cause)));
  };
  const auto require_size = [&](std::size_t size) {
    if (size <= max_bytes) return;
    throw Error(code, fmt::format("{}: {}", path.string(), beyond_size_limit(max_bytes, format)));
  };
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) throw failure("cannot be opened");
  const auto closer = c10::make_scope_exit([file] { ::close(file); });

  std::string bytes;
  if (struct stat status{}; ::fstat(file, &status) == 0 && S_ISREG(status.st_mode)) {
    require_size(static_cast<std::size_t>(status.st_size));
    bytes.reserve(static_cast<std::size_t>(status.st_size));
  }
  std::array<char, 65536> block{};
  while (true) {
    const ssize_t count = ::read(file, block.data(), block.size());
    if (count == 0) return bytes;
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) throw failure("cannot be read");
    require_size(bytes.size() + static_cast<std::size_t>(count));
    bytes.append(block.data(), static_cast<std::size_t>(count));
  }
}

std::string beyond_size_limit(std::size_t max_bytes, std::string_view format) {
  const bool round = max_bytes % limits::kMiB == 0;
  return fmt::format("larger than the limit of {} {} for {} files",
                     round ? max_bytes / limits::kMiB : max_bytes, round ? "MiB" : "bytes", format);
}

}  // namespace oasis
