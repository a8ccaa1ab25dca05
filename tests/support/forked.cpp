#include "support/forked.h"

#include <fcntl.h>
#include <strings.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <system_error>

#include "support/files.h"
#include "support/paths.h"
#include "support/preload/fork_request.h"
#include "support/programs.h"

namespace oasis::test {
namespace {

/// A program that runs under preload/fork_server.cpp.
class ForkServer {
 public:
  explicit ForkServer(const std::string& program) {
    const std::string script =
        "ASAN_OPTIONS=$ASAN_OPTIONS:verify_asan_link_order=0 LD_PRELOAD=$LD_PRELOAD:" +
        shell_word(preload_library("fork_server")) + " exec " + shell_word(program) + " " +
        kForkServerOption;
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends.data()) == 0) process_ = ::fork();
    if (process_ < 0) throw std::system_error(errno, std::generic_category(), script);
    if (process_ == 0) {
      ::dup2(ends[1], STDIN_FILENO);
      // The server outlives the current test, so it must not keep that test's pipes and locks.
      for (int file = STDERR_FILENO + 1; file < FD_SETSIZE; ++file) ::close(file);
      ::execl("/bin/sh", "sh", "-c", script.c_str(), nullptr);
      ::_exit(127);
    }
    socket_ = ::fcntl(ends[0], F_DUPFD, 100);  // above the descriptors that shell commands use
    for (const int end : ends) ::close(end);
  }

  /// Waits for the server, so that the CPU time of its forks counts as this process's.
  ~ForkServer() {
    if (::getpid() != owner_) return;  // the child of a death test
    ::shutdown(socket_, SHUT_RDWR);
    ::waitpid(process_, nullptr, 0);
  }
  ForkServer(const ForkServer&) = delete;
  ForkServer& operator=(const ForkServer&) = delete;

  int socket() const { return socket_; }

 private:
  pid_t owner_ = ::getpid();
  pid_t process_ = -1;
  int socket_ = -1;
};

}  // namespace

std::string forked(const std::string& command) {
  const char* setting = std::getenv("OASIS_TEST_FORK");
  if (setting != nullptr && ::strcasecmp(setting, "OFF") == 0) return command;
  static std::map<std::string, ForkServer> servers;
  const std::string name = command.substr(0, command.find(' '));
  const std::string built = bin_dir() + "/" + name;
  const std::string program = std::filesystem::exists(built) ? built : name;
  const ForkServer& server = servers.try_emplace(program, program).first->second;
  return shell_word(bin_dir() + "/fork_client") + " " + std::to_string(server.socket()) + " " +
         shell_word(program) + command.substr(name.size());
}

void write_forked_program(const std::filesystem::path& folder, const std::string& program,
                          const std::string& more) {
  write_file(folder / program, "#!/bin/sh\nPATH=" + shell_word(bin_dir()) + ":$PATH\nexec " +
                                   forked(program) + " \"$@\" " + more + "\n");
  std::filesystem::permissions(folder / program, std::filesystem::perms::owner_all);
}

}  // namespace oasis::test
