// Linked into every program, and never into the libraries. libgomp's threads spin 300,000 times
// before they sleep, which starves the thread that they wait for when a core is busy. libgomp reads
// its settings as it loads, before `setenv` can take effect, so the program overrides `getenv`.
// Restarting with the variable set would load LibTorch twice, and pass it on to child processes.
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <string_view>

// Instrumented code cannot run before the sanitizer is initialised.
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
namespace {

char* find_variable(std::string_view name) {
  if (environ == nullptr || name.empty()) return nullptr;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    if (**entry != name.front() || !std::string_view(*entry).starts_with(name)) continue;
    if ((*entry)[name.size()] == '=') return *entry + name.size() + 1;
  }
  return nullptr;
}

}  // namespace

/// As in libc, with a default for GOMP_SPINCOUNT. Runs before the program's constructors.
extern "C" [[gnu::visibility("default")]] char* getenv(const char* name) noexcept {
  static constinit auto short_spin = std::to_array("1000");
  char* value = find_variable(name);
  if (value != nullptr || std::string_view(name) != "GOMP_SPINCOUNT") return value;
  return find_variable("OMP_WAIT_POLICY") == nullptr ? short_spin.data() : nullptr;
}
#endif
