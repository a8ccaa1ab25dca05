#include "train/distributed/launch_ranks.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <torch/version.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <optional>
#include <torch/csrc/distributed/c10d/TCPStore.hpp>
#include <vector>

#include "core/threads.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::train {
namespace {

using Clock = std::chrono::steady_clock;

constexpr const char* kLaunched = "OASIS_LAUNCHED";
// What the others are left after one rank has failed, and after one has ended as told by a signal.
constexpr std::chrono::seconds kGraceAfterFailure{5};
constexpr std::chrono::seconds kGraceAfterSignal{120};

[[noreturn]] void fail(const char* what) {
  throw Error(ExitCode::failed, fmt::format("{} ({})", what, std::strerror(errno)));
}

sigset_t launcher_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int signal : {SIGTERM, SIGINT, SIGUSR1, SIGTSTP, SIGCHLD}) sigaddset(&signals, signal);
  struct sigaction hangup {};  // a blocked signal arrives even where it is ignored, under nohup
  ::sigaction(SIGHUP, nullptr, &hangup);
  if (hangup.sa_handler != SIG_IGN) sigaddset(&signals, SIGHUP);
  return signals;
}

/// Lets SIGINT and SIGTERM end a new rank until it installs its handlers. It has nothing to save
/// before then, and may spend long in a user's code. The launcher's other signals stay blocked.
void end_rank_on_interrupt() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int signal : {SIGINT, SIGTERM}) {
    std::signal(signal, SIG_DFL);
    sigaddset(&signals, signal);
  }
  pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
}

/// The store in which the ranks meet, on a free port that only this machine reaches.
c10::intrusive_ptr<c10d::TCPStore> open_store() {
  const int file = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* general = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof(address);
  if (file < 0 || ::bind(file, general, size) != 0 || ::listen(file, 1024) != 0 ||
      ::getsockname(file, general, &size) != 0) {
    fail("cannot open a port for the rendezvous store");
  }
  c10d::TCPStoreOptions options;
  options.port = ntohs(address.sin_port);
  options.isServer = true;
  options.masterListenFd = file;
  options.waitWorkers = false;
#if TORCH_VERSION_MAJOR == 2 && TORCH_VERSION_MINOR < 16  // Later versions have only libuv.
  options.useLibUV = false;
#endif
  return c10::make_intrusive<c10d::TCPStore>("127.0.0.1", options);
}

template <typename T>
void set_variable(const char* name, const T& value) {
  ::setenv(name, fmt::format("{}", value).c_str(), /*overwrite=*/1);
}

class Launch {
 public:
  Launch(int count, char** argv) : ranks_(static_cast<std::size_t>(count)), argv_(argv) {}

  int run() {
    const sigset_t signals = launcher_signals();
    sigset_t before;
    pthread_sigmask(SIG_BLOCK, &signals, &before);
    start_all();
    while (running()) {
      const timespec second{1, 0};
      const int signal = sigtimedwait(&signals, nullptr, &second);
      if (signal > 0 && signal != SIGCHLD) hand_on(signal);
      reap();
      if (deadline_ && Clock::now() > *deadline_) send(SIGKILL);
    }
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    return code_;
  }

 private:
  void start_all() {
    store_ = open_store();
    set_variable("MASTER_ADDR", "127.0.0.1");
    set_variable("MASTER_PORT", store_->getPort());
    set_variable("TORCHELASTIC_USE_AGENT_STORE", "True");
    set_variable("WORLD_SIZE", ranks_.size());
    set_variable("LOCAL_WORLD_SIZE", ranks_.size());
    set_variable(kLaunched, 1);
    if (std::getenv("OMP_NUM_THREADS") == nullptr) {
      set_variable("OMP_NUM_THREADS",
                   std::max(1, thread_count(0) / static_cast<int>(ranks_.size())));
    }
    const pid_t parent = ::getpid();
    for (std::size_t rank = 0; rank < ranks_.size(); ++rank) {
      set_variable("RANK", rank);
      set_variable("LOCAL_RANK", rank);
      // Or the bound threads of all ranks would take the same cores.
      spread_over_places(static_cast<int>(rank), static_cast<int>(ranks_.size()));
      const pid_t child = ::fork();
      if (child < 0) {
        send(SIGKILL);
        fail("cannot start a rank");
      }
      if (child == 0) {
        ::setpgid(0, 0);  // Ctrl-C comes to the launcher only, which hands it on
        ::prctl(PR_SET_PDEATHSIG, SIGKILL);
        end_rank_on_interrupt();
        if (::getppid() == parent) ::execv("/proc/self/exe", argv_);
        ::_exit(127);
      }
      ranks_[rank] = child;
    }
    ::unsetenv("TORCHELASTIC_USE_AGENT_STORE");  // `is_background_job` takes it for a rank's mark.
    spread_over_places();
  }

  bool running() const {
    return std::any_of(ranks_.begin(), ranks_.end(), [](pid_t process) { return process != 0; });
  }

  void send(int signal) const {
    for (const pid_t process : ranks_) {
      if (process != 0) ::kill(process, signal);
    }
  }

  void hand_on(int signal) {
    if (signal == SIGTSTP) {
      log::warn("several ranks cannot be suspended, as they would time out; Ctrl-C stops them");
      return;
    }
    if (signal != SIGUSR1) ended_by_ = signal;
    send(signal);
  }

  void reap() {
    int status = 0;
    for (pid_t process = 0; (process = ::waitpid(-1, &status, WNOHANG)) > 0;) {
      for (std::size_t rank = 0; rank < ranks_.size(); ++rank) {
        if (ranks_[rank] != process) continue;
        note_end(rank, status);
        ranks_[rank] = 0;
      }
    }
  }

  // Whoever fails first gives the exit code.
  void note_end(std::size_t rank, int status) {
    const bool killed = WIFSIGNALED(status);
    const int signal = killed ? WTERMSIG(status) : 0;
    int code = killed ? static_cast<int>(ExitCode::failed) : WEXITSTATUS(status);
    if (killed && signal == ended_by_) code = 128 + signal;
    if (code == 0 || code_ != 0) return;
    code_ = code;
    const bool orderly = code == static_cast<int>(ExitCode::terminated) ||
                         code == static_cast<int>(ExitCode::interrupted);
    deadline_ = Clock::now() + (orderly ? kGraceAfterSignal : kGraceAfterFailure);
    if (orderly) return;
    if (killed) {
      log::error("rank {} (process {}) was killed by signal {} ({}); stopping the other ranks",
                 rank, ranks_[rank], signal, ::strsignal(signal));
    } else {
      log::error("rank {} exited with code {}; stopping the other ranks", rank, code);
    }
  }

  c10::intrusive_ptr<c10d::TCPStore> store_;
  std::vector<pid_t> ranks_;  ///< processes; 0 for one that has ended
  char** argv_;
  int ended_by_ = 0;  ///< the signal handed on, if any
  int code_ = 0;
  std::optional<Clock::time_point> deadline_;
};

}  // namespace

int launch_ranks(int count, char** argv) { return Launch(count, argv).run(); }

bool is_launched_rank() { return std::getenv(kLaunched) != nullptr; }

void accept_launcher_signals() {
  const sigset_t signals = launcher_signals();
  pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
}

}  // namespace oasis::train
