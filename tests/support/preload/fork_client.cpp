// `fork_client SOCKET PROGRAM ARGUMENTS...` has a fork server run a call, and ends as the call did.
// If the server declines, it starts the program itself. See support/forked.h.
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>

#include "fork_request.h"

namespace {

volatile std::sig_atomic_t fork_process = 0;

void forward(int signal) { ::kill(fork_process, signal); }

}  // namespace

int main(int argc, char** argv) {
  constexpr int kNotRun = 127;
  std::array<int, 2> reply{};
  if (argc < 3 || ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, reply.data()) != 0) {
    return kNotRun;
  }
  // A signal stays pending until it is known which process runs the call.
  sigset_t forwarded, original_mask;
  sigemptyset(&forwarded);
  for (const int signal : oasis::test::kForwardedSignals) sigaddset(&forwarded, signal);
  ::sigprocmask(SIG_BLOCK, &forwarded, &original_mask);

  oasis::test::ForkRequest request{::getpid(), {{0, 1, 2}, reply[1]}};
  const bool sent = request.send(std::atoi(argv[1]));
  ::close(reply[1]);

  pid_t process = 0;
  if (!sent || ::read(reply[0], &process, sizeof(process)) <= 0 || process == 0) {
    ::sigprocmask(SIG_SETMASK, &original_mask, nullptr);
    ::execvp(argv[2], argv + 2);
    std::perror(argv[2]);
    return kNotRun;
  }
  fork_process = process;
  for (const int signal : oasis::test::kForwardedSignals) std::signal(signal, forward);
  ::sigprocmask(SIG_SETMASK, &original_mask, nullptr);

  int status = 0;
  if (::read(reply[0], &status, sizeof(status)) <= 0) {
    std::fprintf(stderr, "%s: the fork server ended before process %d\n", argv[2], process);
    return kNotRun;
  }
  if (WIFEXITED(status)) return WEXITSTATUS(status);
  std::signal(WTERMSIG(status), SIG_DFL);
  std::raise(WTERMSIG(status));
  return 128 + WTERMSIG(status);
}
