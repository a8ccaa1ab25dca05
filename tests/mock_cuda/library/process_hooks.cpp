// Writes the report however the process ends, and records crashes and LibTorch's exceptions.
#include <dlfcn.h>
#include <unistd.h>

#include <csignal>
#include <exception>
#include <string>
#include <string_view>
#include <typeinfo>
#include <utility>

#include "allocations.h"
#include "report.h"
#include "state.h"
#include "torch_hooks.h"

namespace mock {
namespace {

void on_crash(int signal, siginfo_t* details, void* /*context*/) {
  const bool on_device = signal == SIGSEGV && owner_of(details->si_addr) >= 0;
  report_problem(on_device ? "CRASH: host code touched device memory"
                           : "CRASH: signal " + std::to_string(signal));
  write_report();
  raise(signal);
}

[[gnu::constructor]] void install_crash_handler() {
  struct sigaction action = {};
  action.sa_sigaction = on_crash;
  action.sa_flags = static_cast<int>(SA_SIGINFO | SA_RESETHAND);
  for (const int signal : {SIGSEGV, SIGABRT, SIGFPE}) sigaction(signal, &action, nullptr);
}

[[gnu::destructor]] void on_unload() { write_report(); }

}  // namespace

// OASIS's programs end with _Exit, which runs no destructors.
void on_immediate_exit(int code) asm("_Exit");
void on_immediate_exit(int code) {
  record_allocator_statistics();
  write_report();
  _exit(code);
}

// The programs catch LibTorch's exceptions and print one line; this records where they came from.
void on_throw(void* object, std::type_info* type, void (*destroy)(void*)) asm("__cxa_throw");
void on_throw(void* object, std::type_info* type, void (*destroy)(void*)) {
  static const auto real = reinterpret_cast<decltype(&on_throw)>(dlsym(RTLD_NEXT, "__cxa_throw"));
  void* base = object;
  const std::string_view name = type->name();
  // The distributed store throws a harmless DistNetworkError whenever a client disconnects.
  const bool is_relevant = name.starts_with("N3c10") && name != "N3c1016DistNetworkErrorE";
  // A program can handle a refusal to pin memory. If it does not, its exit status shows that.
  const bool is_refusal =
      name == "N3c1016AcceleratorErrorE" && std::exchange(pinning_refused, false);
  if (is_relevant && !is_refusal && typeid(std::exception).__do_catch(type, &base, 1)) {
    report_problem(std::string("THROWN: ") + static_cast<std::exception*>(base)->what());
  }
  real(object, type, destroy);
}

}  // namespace mock
