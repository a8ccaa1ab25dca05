#include "eval/iqa/python_process.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>

#include "core/child_process.h"
#include "core/files/installation.h"
#include "core/interrupt.h"
#include "eval/metric_failure.h"

namespace oasis::eval {

PythonProcess::PythonProcess(const std::string& script, std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), {python_program(), "-c", script});
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    throw MetricFailure(fmt::format("cannot connect to python3: {}", std::strerror(errno)));
  }
  // PYTHONSAFEPATH prevents imports from the working directory.
  process_ = start_child(arguments, {.files = {{ends[1], 3}, {STDERR_FILENO, STDERR_FILENO}},
                                     .environment = {"PYTHONSAFEPATH=1"},
                                     .own_process_group = true});
  const int error = errno;
  ::close(ends[1]);
  socket_ = ends[0];
  if (process_ > 0) return;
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
