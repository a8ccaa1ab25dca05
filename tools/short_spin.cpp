// Lowers libgomp's spin count. This file is linked into every program, and never into the
// libraries. By default, libgomp's threads spin 300,000 times before they sleep, which starves the
// thread that they wait for when a core is busy. libgomp reads its settings as it loads, before
// `setenv` can take effect, so the program restarts itself.
//
// The restart also turns off glibc's caches of small blocks. They keep the fragments that aligning
// a tensor leaves, so that its block is too small for the next one, and the heap grows by a third.
#include <alloca.h>
#include <sys/auxv.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <cstddef>
#include <string_view>

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
namespace {

/// Runs before any library is initialised, so it must not allocate. If the restart fails, the
/// program continues with libgomp's default.
void restart_with_short_spin(int /*argc*/, char** argv, char** environment) {
  std::size_t count = 0;
  bool has_tunables = false;
  for (; environment[count] != nullptr; ++count) {
    const std::string_view entry = environment[count];
    if (entry.starts_with("GOMP_SPINCOUNT=") || entry.starts_with("OMP_WAIT_POLICY=")) return;
    has_tunables = has_tunables || entry.starts_with("GLIBC_TUNABLES=");
    // Valgrind does not follow execve by default, so it would check nothing.
    if (entry.starts_with("LD_PRELOAD=") && entry.find("vgpreload") != entry.npos) return;
  }
  if (::getauxval(AT_BASE) == 0) return;  // started as "ld.so PROGRAM": the executable is ld.so
  std::array<char, PATH_MAX> program{};
  if (::readlink("/proc/self/exe", program.data(), program.size() - 1) <= 0) return;
  auto setting = std::to_array("GOMP_SPINCOUNT=1000");
  auto tunables = std::to_array("GLIBC_TUNABLES=glibc.malloc.tcache_count=0:glibc.malloc.mxfast=0");
  auto** extended = static_cast<char**>(alloca((count + 3) * sizeof(char*)));
  std::copy_n(environment, count, extended);
  extended[count] = setting.data();
  extended[count + 1] = has_tunables ? nullptr : tunables.data();
  extended[count + 2] = nullptr;
  ::execve(program.data(), argv, extended);
}

[[gnu::used, gnu::section(".preinit_array")]] const auto kBeforeLibraries =
    &restart_with_short_spin;

}  // namespace
#endif
