// Holds a program before `main`, and forks it for each request on standard input. The first fork
// reports to the client, and its child runs `main`. See support/forked.h.
#include <dlfcn.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "fork_request.h"

namespace {

using oasis::test::ForkRequest;
using Main = int (*)(int, char**, char**);
using Strings = std::vector<std::string>;

Main program_main = nullptr;

Strings read_entries(const std::string& path) {
  std::ifstream file(path);
  Strings entries;
  for (std::string entry; std::getline(file, entry, '\0');) entries.push_back(entry);
  return entries;
}

/// Returns the variables that take effect as a program loads, without this library's own entry.
std::set<std::string> load_time_variables(const Strings& environment, bool is_server) {
  std::set<std::string> found;
  for (std::string entry : environment) {
    if (is_server && entry.starts_with("LD_PRELOAD=")) {
      entry.erase(entry.find_last_not_of(':', entry.rfind(':')) + 1);
    }
    if (entry.ends_with('=')) continue;
    if (entry.starts_with("LD_") || entry.starts_with("OMP_")) found.insert(entry);
  }
  return found;
}

/// The call of a client.
struct Call {
  std::string proc;  ///< the client's folder in /proc
  Strings arguments = read_entries(proc + "/cmdline");
  Strings environment = read_entries(proc + "/environ");

  bool can_be_forked() const {
    // oasis-train starts its ranks from /proc/self/cmdline, which a fork cannot change.
    const auto starts_ranks = [](const auto& word) {
      return word.starts_with("--processes") || word.starts_with("--gpus");
    };
    return std::ranges::none_of(arguments, starts_ranks) &&
           read_entries(proc + "/limits") == read_entries("/proc/self/limits") &&
           load_time_variables(environment, false) ==
               load_time_variables(read_entries("/proc/self/environ"), true);
  }

  [[noreturn]] void run() {
    ::clearenv();
    for (std::string& entry : environment) ::putenv(entry.data());
    std::vector<char*> argv;
    // The first two words are the client's name and socket.
    for (std::size_t i = 2; i < arguments.size(); ++i) argv.push_back(arguments[i].data());
    argv.push_back(nullptr);
    std::exit(program_main(static_cast<int>(argv.size()) - 1, argv.data(), environ));
  }
};

/// Forks a child that is killed when its parent ends.
pid_t fork_dependent() {
  const pid_t child = ::fork();
  if (child == 0) ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  return child;
}

void close_files(const ForkRequest& request) {
  for (const int stream : request.files.streams) ::close(stream);
  ::close(request.files.reply);
}

/// Returns whether the call has run and the client has its status.
bool answer(const ForkRequest& request) {
  Call call{"/proc/" + std::to_string(request.client)};
  if (!call.can_be_forked() || ::chdir((call.proc + "/cwd").c_str()) != 0) return false;
  const pid_t child = fork_dependent();
  if (child == 0) {
    for (int stream = 0; stream < 3; ++stream) ::dup2(request.files.streams[stream], stream);
    close_files(request);
    call.run();
  }
  const auto reply = [&](int value) {
    return ::write(request.files.reply, &value, sizeof(value)) > 0;
  };
  int status = 0;
  return child > 0 && reply(child) && ::waitpid(child, &status, 0) == child && reply(status);
}

int serve(int /*argc*/, char** /*argv*/, char** /*environment*/) {
  for (;;) {
    ForkRequest request;
    const bool received = request.receive(STDIN_FILENO);
    while (::waitpid(-1, nullptr, WNOHANG) > 0) continue;
    if (!received) ::_exit(0);
    if (fork_dependent() == 0) ::_exit(answer(request) ? 0 : 1);
    close_files(request);
  }
}

}  // namespace

// NOLINTNEXTLINE(bugprone-reserved-identifier): replaces the glibc function that calls `main`.
extern "C" int __libc_start_main(Main main, int argc, char** argv, void* init, void* fini,
                                 void* loader_fini, void* stack_end) {
  program_main = main;
  const bool is_server = argc == 2 && std::string_view(argv[1]) == oasis::test::kForkServerOption;
  const auto start =
      reinterpret_cast<decltype(&__libc_start_main)>(::dlsym(RTLD_NEXT, "__libc_start_main"));
  return start(is_server ? serve : main, argc, argv, init, fini, loader_fini, stack_end);
}
