#include "core/interrupt.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <csignal>
#include <cstdlib>
#include <string>
#include <string_view>

#include "core/interrupt_scope.h"
#include "core/terminal.h"
#include "oasis/core/error.h"

namespace oasis {
namespace {

std::atomic<int> arrived{0};
static_assert(std::atomic<int>::is_always_lock_free);

using FileName = std::array<char, 4096>;  // a handler may not allocate
std::array<FileName, 2> unfinished{};

// Whether a parent script passes on each signal as SIGTERM. The original may arrive as well, before
// or after that copy, and the pair must not count as a second request.
std::atomic<bool> forwarded{false};

void on_signal(int signal) {
  int expected = 0;
  if (arrived.compare_exchange_strong(expected, signal) ||
      (forwarded && arrived.exchange(signal) == SIGTERM)) {
    if (signal != SIGINT) return;
    std::string_view answer = "\nstopping; interrupt again to quit immediately\n";
    if (terminal::erase_progress()) answer.remove_prefix(1);
    [[maybe_unused]] const auto written = ::write(STDERR_FILENO, answer.data(), answer.size());
    return;
  }
  for (const FileName& file : unfinished) {
    if (file[0] != 0) ::unlink(file.data());
  }
  if (signal == SIGINT) terminal::erase_progress();  // This can block, which SIGTERM must not.
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

void on_hangup(int) {
  int expected = 0;
  arrived.compare_exchange_strong(expected, SIGTERM);
}

volatile std::sig_atomic_t save_request = 0;

void remember_save(int) { save_request = 1; }

std::atomic<int> graceful_stops{0};
std::atomic<int> deferring_scopes{0};  // `InterruptScope`s that were opened during a `GracefulStop`

struct sigaction host_action {};  // what an `InterruptScope` has replaced

void pass_on_to_host(int signal, siginfo_t* details, void* context) {
  arrived = signal;
  if ((host_action.sa_flags & SA_SIGINFO) != 0) {
    host_action.sa_sigaction(signal, details, context);
  } else {
    host_action.sa_handler(signal);
  }
}

}  // namespace

GracefulStop::GracefulStop() { ++graceful_stops; }
GracefulStop::~GracefulStop() { --graceful_stops; }
bool GracefulStop::exists() { return graceful_stops > 0; }

InterruptScope::InterruptScope() : defers_(GracefulStop::exists()) {
  if (defers_) {
    ++deferring_scopes;
    return;
  }
  struct sigaction action {};
  if (::syscall(SYS_gettid) != ::getpid() || ::sigaction(SIGINT, nullptr, &action) != 0) return;
  const bool handled = action.sa_handler != SIG_DFL && action.sa_handler != SIG_IGN;
  if (!handled || action.sa_sigaction == pass_on_to_host) return;
  host_action = action;
  action.sa_sigaction = pass_on_to_host;
  action.sa_flags |= SA_SIGINFO;
  installed_ = ::sigaction(SIGINT, &action, nullptr) == 0;
}

InterruptScope::~InterruptScope() {
  if (defers_) --deferring_scopes;
  if (!installed_) return;
  ::sigaction(SIGINT, &host_action, nullptr);
  arrived = 0;
}

void install_save_handler() { std::signal(SIGUSR1, remember_save); }

bool take_save_request() {
  const bool asked = save_request != 0;
  save_request = 0;
  return asked;
}

void remove_when_ended(const std::filesystem::path& part, const std::filesystem::path& lock) {
  std::size_t number = 0;
  for (const std::string& name : {part.string(), lock.string()}) {
    FileName& file = unfinished[number++];
    file[0] = 0;
    if (name.size() >= file.size()) continue;
    std::copy(name.begin(), name.end(), file.begin());
    file[name.size()] = 0;
  }
}

void install_interrupt_handlers() {
  forwarded = std::getenv("OASIS_FORWARDS_SIGNALS") != nullptr;
  std::signal(SIGINT, on_signal);
  terminal::erase_progress_on_suspend();
  // Slurm sends a preempted job both its own SIGTERM and that of --signal. The second one must not
  // end a save, and SIGKILL follows in any case.
  const bool may_repeat = forwarded || std::getenv("SLURM_STEP_ID") != nullptr;
  std::signal(SIGTERM, may_repeat ? on_hangup : on_signal);
}

void install_hangup_handler() {
  struct sigaction before {};
  if (::sigaction(SIGHUP, nullptr, &before) == 0 && before.sa_handler == SIG_IGN) return;
  std::signal(SIGHUP, on_hangup);
}

void survive_failed_writes() {
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);
}

int pending_signal() { return arrived.load(); }

void throw_if_interrupted() {
  const int signal = deferring_scopes > 0 ? 0 : pending_signal();
  if (signal == SIGINT) throw Error(ExitCode::interrupted, "interrupted");
  if (signal == SIGTERM) throw Error(ExitCode::terminated, "terminated");
}

}  // namespace oasis
