// A library for LD_PRELOAD. It makes a program see the CPUs 0 to 2 and no CPU quota, whatever the
// machine has. The program's affinity mask is simulated, so the real one never changes.
#include <dlfcn.h>
#include <pthread.h>
#include <sched.h>

#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <cstring>
#include <string_view>

namespace {

cpu_set_t& simulated_mask() {
  thread_local cpu_set_t mask = [] {
    cpu_set_t all{};
    for (int cpu = 0; cpu < 3; ++cpu) CPU_SET(cpu, &all);
    return all;
  }();
  return mask;
}

int copy_mask(const cpu_set_t* from, std::size_t from_bytes, cpu_set_t* to, std::size_t to_bytes) {
  std::memset(to, 0, to_bytes);
  std::memcpy(to, from, std::min(from_bytes, to_bytes));
  return 0;
}

}  // namespace

extern "C" {
int get_mask(pid_t, std::size_t bytes, cpu_set_t* mask) __asm__("sched_getaffinity");
int set_mask(pid_t, std::size_t bytes, const cpu_set_t* mask) __asm__("sched_setaffinity");
int get_thread_mask(pthread_t, std::size_t, cpu_set_t*) __asm__("pthread_getaffinity_np");
int set_thread_mask(pthread_t, std::size_t, const cpu_set_t*) __asm__("pthread_setaffinity_np");
int ignore_mask_of_new_thread() __asm__("pthread_attr_setaffinity_np");
std::FILE* open_without_cgroups(const char* path, const char* mode) __asm__("fopen64");
}

int get_mask(pid_t /*process*/, std::size_t bytes, cpu_set_t* mask) {
  return copy_mask(&simulated_mask(), sizeof(cpu_set_t), mask, bytes);
}

int set_mask(pid_t /*process*/, std::size_t bytes, const cpu_set_t* mask) {
  return copy_mask(mask, bytes, &simulated_mask(), sizeof(cpu_set_t));
}

int get_thread_mask(pthread_t /*thread*/, std::size_t bytes, cpu_set_t* mask) {
  return get_mask(0, bytes, mask);
}

int set_thread_mask(pthread_t /*thread*/, std::size_t bytes, const cpu_set_t* mask) {
  return set_mask(0, bytes, mask);
}

int ignore_mask_of_new_thread() { return 0; }

std::FILE* open_without_cgroups(const char* path, const char* mode) {
  const auto real = reinterpret_cast<decltype(&std::fopen)>(::dlsym(RTLD_NEXT, "fopen64"));
  return real(std::string_view(path) == "/proc/self/cgroup" ? "/dev/null" : path, mode);
}
