#include "support/file_steps.h"

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>

#include "support/paths.h"
#include "support/programs.h"
#include "support/waiting.h"

namespace oasis::test {
namespace {

/// Returns the colon-separated list in an environment variable, with `item` appended.
std::string variable_with(const char* variable, const std::string& item) {
  const char* list = std::getenv(variable);
  return list == nullptr ? item : std::string(list) + ":" + item;
}

}  // namespace

FileHooks FileHooks::stepping() { return {"OASIS_TEST_STEPPED_BY", std::to_string(::getpid())}; }

FileHooks FileHooks::interrupt_after(const std::filesystem::path& file) {
  return {"OASIS_TEST_INTERRUPT_AFTER", file};
}

FileHooks FileHooks::stall_reads_after(const std::filesystem::path& file) {
  return {"OASIS_TEST_STALL_READS_AFTER", file};
}

FileHooks::FileHooks(const std::string& variable, const std::string& value) {
  set(variable, value);
  set("LD_PRELOAD", variable_with("LD_PRELOAD", preload_library("file_hooks")));
  // AddressSanitizer otherwise insists on being the first library.
  set("ASAN_OPTIONS", variable_with("ASAN_OPTIONS", "verify_asan_link_order=0"));
}

FileHooks::~FileHooks() {
  for (const auto& [variable, value] : previous_) {
    value ? ::setenv(variable.c_str(), value->c_str(), 1) : ::unsetenv(variable.c_str());
  }
}

void FileHooks::set(const std::string& variable, const std::string& value) {
  std::optional<std::string>& previous = previous_[variable];
  if (const char* old = std::getenv(variable.c_str())) previous = old;
  ::setenv(variable.c_str(), value.c_str(), 1);
}

pid_t start_stepping(const std::string& command, const std::filesystem::path& folder) {
  const FileHooks hooks = FileHooks::stepping();
  return start_shell(command, folder);
}

testing::AssertionResult step_until(pid_t process, const std::function<bool()>& condition) {
  siginfo_t state{};
  testing::AssertionResult settled = eventually([&] {
    state = {};
    // WNOWAIT leaves the stop or exit to be reported again, to the next call or to `exit_status`.
    constexpr int options = WSTOPPED | WEXITED | WNOHANG | WNOWAIT;
    if (::waitid(P_PID, static_cast<id_t>(process), &state, options) != 0) return true;
    if (state.si_pid == 0) return false;
    if (state.si_code != CLD_STOPPED || condition()) return true;
    ::kill(process, SIGCONT);
    return false;
  });
  if (!settled) {
    ::kill(process, SIGKILL);
    return settled;
  }
  if (state.si_code == CLD_STOPPED) return settled;
  return testing::AssertionFailure()
         << "the program ended before that point, with "
         << (state.si_code == CLD_EXITED ? "exit code " : "signal ") << state.si_status;
}

testing::AssertionResult step_until_exists(pid_t process, const std::filesystem::path& path) {
  return step_until(process, [&] { return std::filesystem::exists(path); }) << ": " << path;
}

testing::AssertionResult step_over(pid_t process, int count) {
  return step_until(process, [&] { return count-- == 0; });
}

}  // namespace oasis::test
