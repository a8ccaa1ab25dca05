#include "support/waiting.h"

#include <sys/wait.h>

#include <csignal>
#include <thread>

namespace oasis::test {

testing::AssertionResult eventually(const std::function<bool()>& condition) {
  const auto deadline = std::chrono::steady_clock::now() + kLongestWait;
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) {
      return testing::AssertionFailure() << "still waiting after " << kLongestWait.count() << " s";
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return testing::AssertionSuccess();
}

int exit_status(pid_t process) {
  int status = 0;
  pid_t changed = 0;
  const testing::AssertionResult ended = eventually([&] {
    changed = ::waitpid(process, &status, WNOHANG | WUNTRACED);
    if (changed <= 0 || !WIFSTOPPED(status)) return changed != 0;
    ::kill(process, SIGCONT);
    return false;
  });
  if (!ended) {
    ADD_FAILURE() << "process " << process << " does not end: " << ended.message();
    ::kill(process, SIGKILL);
    changed = ::waitpid(process, &status, 0);
  }
  EXPECT_EQ(changed, process) << "not a child process, or already waited for";
  return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

int exit_status_after(int signal, pid_t process) {
  ::kill(process, signal);
  return exit_status(process);
}

}  // namespace oasis::test
