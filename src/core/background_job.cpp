#include "core/background_job.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <charconv>
#include <cstdlib>
#include <string_view>

namespace oasis {
namespace {

/// Returns the foreground process group of the parent's terminal, or -1. `tcgetpgrp` would fail
/// under torchrun, which starts each rank in a new session.
pid_t foreground_of_parent() {
  std::array<char, 256> path{}, text{};
  fmt::format_to(path.data(), "/proc/{}/stat", ::getppid());
  const int file = ::open(path.data(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return -1;
  [[maybe_unused]] const auto size = ::read(file, text.data(), text.size() - 1);
  ::close(file);
  std::string_view rest = text.data();  // pid (name) state ppid pgrp session tty_nr tpgid
  rest.remove_prefix(rest.rfind(')') + 1);
  for (int field = 0; field < 6; ++field) rest.remove_prefix(rest.find(' ') + 1);
  pid_t group = -1;
  std::from_chars(rest.data(), rest.data() + rest.size(), group);
  return group;
}

}  // namespace

bool is_background_job(int descriptor) {
  const bool is_rank = std::getenv("TORCHELASTIC_USE_AGENT_STORE") != nullptr;
  const pid_t foreground = is_rank ? foreground_of_parent() : ::tcgetpgrp(descriptor);
  return foreground > 0 && foreground != ::getpgid(is_rank ? ::getppid() : 0);
}

}  // namespace oasis
