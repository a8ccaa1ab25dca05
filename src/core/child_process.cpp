#include "core/child_process.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>

namespace oasis {
namespace {

/// Reads `input` into `text`, and returns whether it ended before the timeout.
bool read_to_end(int input, std::optional<std::chrono::milliseconds> timeout, std::string& text) {
  constexpr std::size_t max_kept = 65536;
  const auto start = std::chrono::steady_clock::now();
  for (;;) {
    int wait_ms = -1;
    if (timeout) {
      const auto left = start + *timeout - std::chrono::steady_clock::now();
      wait_ms = static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(left).count());
      if (wait_ms <= 0) return false;
    }
    pollfd request{input, POLLIN, 0};
    if (::poll(&request, 1, wait_ms) <= 0) continue;
    std::array<char, 4096> buffer{};
    const ssize_t count = ::read(input, buffer.data(), buffer.size());
    if (count == 0) return true;
    if (count > 0) text.append(buffer.data(), static_cast<std::size_t>(count));
    if (text.size() > max_kept) text.erase(0, text.size() - max_kept);
  }
}

}  // namespace

pid_t start_child(std::vector<std::string> command, ChildOptions options) {
  std::vector<char*> arguments(command.size() + 1);
  std::ranges::transform(command, arguments.begin(), [](std::string& word) { return word.data(); });
  std::vector<char*> environment(options.environment.size());
  std::ranges::transform(options.environment, environment.begin(),
                         [](std::string& entry) { return entry.data(); });
  for (char** entry = environ; *entry != nullptr; ++entry) environment.push_back(*entry);
  environment.push_back(nullptr);

  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  for (const auto& [ours, theirs] : options.files) {
    posix_spawn_file_actions_adddup2(&actions, ours, theirs);
  }
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (std::ranges::count(options.files, stream, &std::pair<int, int>::second) > 0) continue;
    posix_spawn_file_actions_addopen(&actions, stream, "/dev/null", O_RDWR, 0);
  }
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  if (options.own_process_group) posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
  pid_t child = -1;
  const int error = posix_spawnp(&child, arguments[0], &actions, &attributes, arguments.data(),
                                 environment.data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  errno = error;
  return error == 0 ? child : -1;
}

std::optional<ChildOutput> run_child(std::vector<std::string> command, bool with_errors,
                                     std::optional<std::chrono::milliseconds> timeout) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return {};
  ChildOptions options;
  options.files.emplace_back(ends[1], STDOUT_FILENO);
  if (with_errors) options.files.emplace_back(ends[1], STDERR_FILENO);
  const pid_t child = start_child(std::move(command), std::move(options));
  ::close(ends[1]);
  ChildOutput output;
  const bool ended = child > 0 && read_to_end(ends[0], timeout, output.text);
  ::close(ends[0]);
  if (child <= 0) return {};
  if (!ended) ::kill(child, SIGKILL);
  // A process that is stuck in a driver does not even react to SIGKILL.
  int status = 0;
  while (::waitpid(child, &status, ended ? 0 : WNOHANG) < 0 && errno == EINTR) continue;
  output.succeeded = ended && status == 0;
  return output;
}

}  // namespace oasis
