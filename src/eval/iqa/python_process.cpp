#include "eval/iqa/python_process.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>

#include "core/files/installation.h"
#include "core/interrupt.h"
#include "eval/metric_failure.h"

namespace oasis::eval {

PythonProcess::PythonProcess(const std::string& script, std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), {python_program(), "-c", script});
  std::vector<char*> argv(arguments.size() + 1);
  for (std::size_t i = 0; i < arguments.size(); ++i) argv[i] = arguments[i].data();
  std::string safe_path = "PYTHONSAFEPATH=1";  // No imports from the working directory.
  std::vector<char*> environment = {safe_path.data()};
  for (char** entry = environ; *entry != nullptr; ++entry) environment.push_back(*entry);
  environment.push_back(nullptr);

  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    throw MetricFailure(fmt::format("cannot connect to python3: {}", std::strerror(errno)));
  }
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, ends[1], 3);
  posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_addopen(&files, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
  const int error =
      posix_spawnp(&process_, argv[0], &files, &attributes, argv.data(), environment.data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  ::close(ends[1]);
  socket_ = ends[0];
  if (error == 0) return;
  ::close(socket_);
  throw MetricFailure(ExitCode::usage,
                      fmt::format("cannot start {} ({}); put a Python with pyiqa on the PATH",
                                  arguments.front(), std::strerror(error)));
}

PythonProcess::~PythonProcess() {
  ::kill(-process_, SIGKILL);
  ::close(socket_);
  ::waitpid(process_, nullptr, 0);
}

void PythonProcess::send(std::string_view bytes) const {
  while (!bytes.empty()) {
    wait_until(POLLOUT);
    const ssize_t sent = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    if (sent > 0) bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
}

std::string PythonProcess::receive_line() const {
  std::string line;
  while (!line.ends_with('\n')) {
    wait_until(POLLIN);
    std::array<char, 1024> buffer{};
    const ssize_t count = ::recv(socket_, buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (count > 0) line.append(buffer.data(), static_cast<std::size_t>(count));
  }
  return line;
}

void PythonProcess::wait_until(short event) const {
  constexpr int poll_ms = 100, max_polls_after_hangup = 50;
  siginfo_t end{};
  // The socket closes shortly before the process has an exit status.
  for (int hangups = 0; end.si_pid == 0 && hangups < max_polls_after_hangup;) {
    pollfd request{socket_, static_cast<short>(event | POLLRDHUP), 0};
    ::poll(&request, 1, poll_ms);
    throw_if_interrupted();
    if (request.revents == event) return;
    if (request.revents != 0) {
      ++hangups;
      ::poll(nullptr, 0, poll_ms);
    }
    ::waitid(P_PID, static_cast<id_t>(process_), &end, WEXITED | WNOHANG | WNOWAIT);
  }
  const std::string how = end.si_pid == 0 ? "closed its connection"
                          : end.si_code == CLD_EXITED
                              ? fmt::format("exited with code {}", end.si_status)
                              : fmt::format("was killed by signal {}", end.si_status);
  throw MetricFailure(fmt::format(
      "the Python helper {}; check its packages and the free memory, and run this again", how));
}

}  // namespace oasis::eval
