// Holds a program before `main`, and forks it for each request on standard input. See
// support/forked.h.
#include <dlfcn.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <map>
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

/// Returns the value of a line in a process's status file, such as "Cpus_allowed:".
std::string status_field(const std::string& proc, std::string_view name) {
  std::ifstream file(proc + "/status");
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with(name)) return line.substr(name.size());
  }
  return "";
}

/// Whether tools/short_spin.cpp adds this entry. A server has it already, and its client not yet.
bool is_set_by_restart(const std::string& entry) {
  return entry == "GOMP_SPINCOUNT=1000" ||
         entry.starts_with("GLIBC_TUNABLES=glibc.malloc.tcache_count=0");
}

/// Returns the variables that take effect as a program loads, without this library's own entry.
std::set<std::string> load_time_variables(const Strings& environment, bool is_server) {
  std::set<std::string> found;
  for (std::string entry : environment) {
    if (is_server && entry.starts_with("LD_PRELOAD=")) {
      entry.erase(entry.find_last_not_of(':', entry.rfind(':')) + 1);
    }
    if (entry.ends_with('=') || is_set_by_restart(entry)) continue;
    for (const char* prefix : {"LD_", "OMP_", "GOMP_", "MALLOC_", "MIMALLOC_", "GLIBC_TUNABLES="}) {
      if (entry.starts_with(prefix)) found.insert(entry);
    }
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
           status_field(proc, "Cpus_allowed:") == status_field("/proc/self", "Cpus_allowed:") &&
           load_time_variables(environment, false) ==
               load_time_variables(read_entries("/proc/self/environ"), true);
  }

  /// Ignores the forwarded signals that the client was started to ignore, as under nohup.
  void copy_ignored_signals() const {
    const auto ignored = std::strtoull(status_field(proc, "SigIgn:").c_str(), nullptr, 16);
    for (const int signal : oasis::test::kForwardedSignals) {
      std::signal(signal, (ignored >> (signal - 1) & 1) != 0 ? SIG_IGN : SIG_DFL);
    }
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

void reply(int socket, int value) { ::send(socket, &value, sizeof(value), MSG_NOSIGNAL); }

/// Runs in the fork.
[[noreturn]] void answer(const ForkRequest& request) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  Call call{"/proc/" + std::to_string(request.client)};
  const bool accepted = call.can_be_forked() && ::chdir((call.proc + "/cwd").c_str()) == 0;
  call.copy_ignored_signals();  // The reply makes the client install its own handlers.
  reply(request.files.reply, accepted ? ::getpid() : 0);
  if (!accepted) ::_exit(0);
  for (int stream = 0; stream < 3; ++stream) ::dup2(request.files.streams[stream], stream);
  for (const int stream : request.files.streams) ::close(stream);
  ::close(request.files.reply);
  call.run();
}

int serve(int /*argc*/, char** /*argv*/, char** /*environment*/) {
  // A library's thread may get SIGCHLD, so the handler wakes the loop through a descriptor.
  static const int ended = ::eventfd(0, EFD_NONBLOCK);
  const auto original_handler = std::signal(SIGCHLD, [](int) { ::eventfd_write(ended, 1); });
  std::map<pid_t, int> clients;  // the reply socket of each running fork
  for (;;) {
    std::array<pollfd, 2> events{{{STDIN_FILENO, POLLIN, 0}, {ended, POLLIN, 0}}};
    ::poll(events.data(), events.size(), -1);
    eventfd_t count = 0;
    ::eventfd_read(ended, &count);
    for (int child = 0, status = 0; (child = ::waitpid(-1, &status, WNOHANG)) > 0;) {
      if (const auto client = clients.extract(child)) {
        reply(client.mapped(), status);
        ::close(client.mapped());
      }
    }
    if (events[0].revents == 0) continue;

    ForkRequest request;
    if (!request.receive(STDIN_FILENO)) ::_exit(0);
    const pid_t child = ::fork();
    if (child < 0) ::_exit(1);
    if (child == 0) {
      std::signal(SIGCHLD, original_handler);
      ::close(ended);
      for (const auto& client : clients) ::close(client.second);
      answer(request);
    }
    clients[child] = request.files.reply;
    for (const int stream : request.files.streams) ::close(stream);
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
