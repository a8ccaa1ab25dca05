#include "host.h"

#include <dlfcn.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <string>
#include <string_view>

#include "allocations.h"
#include "settings.h"

namespace mock {
namespace {

constexpr std::size_t kSystemBytes = 2'000'000'000;

std::size_t page_bytes() { return static_cast<std::size_t>(getpagesize()); }

std::size_t anonymous_bytes() {
  std::size_t size = 0, resident = 0, of_files = 0;
  std::ifstream("/proc/self/statm") >> size >> resident >> of_files;
  return (resident - of_files) * page_bytes();
}

std::string meminfo() {
  const auto line = [](const std::string& key, std::size_t bytes) {
    return key + ": " + std::to_string(bytes / 1024) + " kB\n";
  };
  return line("MemTotal", host_bytes()) + line("MemFree", unused_host_bytes()) +
         line("MemAvailable", available_host_bytes());
}

/// Returns an in-memory file that holds `text`. It has a file descriptor, which C++ streams need.
std::FILE* file_with(const std::string& text) {
  std::FILE* file = fdopen(memfd_create("mock", MFD_CLOEXEC), "w+");
  if (file == nullptr) return nullptr;
  std::fputs(text.c_str(), file);
  return std::fseek(file, 0, SEEK_SET) == 0 ? file : nullptr;
}

using Open = std::FILE* (*)(const char*, const char*);

std::FILE* open_on_host(Open real, const char* path, const char* mode) {
  const std::string_view name = path != nullptr ? path : "";
  if (name == "/proc/meminfo") return file_with(meminfo());
  const bool is_limit = name.ends_with("/memory.max") || name.ends_with("/memory.limit_in_bytes");
  if (is_limit && name.starts_with("/sys/fs/cgroup/")) return file_with("max\n");
  return real(path, mode);
}

}  // namespace

std::size_t available_host_bytes() {
  const std::size_t used = kSystemBytes + anonymous_bytes() + allocated_bytes(kPinned) +
                           (gpu().shares_ram() ? allocated_bytes(0) : 0);
  return host_bytes() - std::min(host_bytes(), used);
}

std::size_t unused_host_bytes() {
  const auto cached = static_cast<std::size_t>(setting("MOCK_CUDA_CACHED_GB", 0) * 1e9);
  const std::size_t available = available_host_bytes();
  return available - std::min(available, cached);
}

void discard(void* address, std::size_t bytes) {
  auto* first = static_cast<char*>(address);
  const std::size_t offset = reinterpret_cast<std::uintptr_t>(address) % page_bytes();
  const std::size_t head = std::min(bytes, (page_bytes() - offset) % page_bytes());
  const std::size_t whole = (bytes - head) / page_bytes() * page_bytes();
  std::memset(first, 0, head);
  madvise(first + head, whole, MADV_DONTNEED);
  std::memset(first + head + whole, 0, bytes - head - whole);
}

std::FILE* on_fopen(const char* path, const char* mode) asm("fopen");
std::FILE* on_fopen(const char* path, const char* mode) {
  static const auto real = reinterpret_cast<Open>(dlsym(RTLD_NEXT, "fopen"));
  return open_on_host(real, path, mode);
}

std::FILE* on_fopen64(const char* path, const char* mode) asm("fopen64");
std::FILE* on_fopen64(const char* path, const char* mode) {
  static const auto real = reinterpret_cast<Open>(dlsym(RTLD_NEXT, "fopen64"));
  return open_on_host(real, path, mode);
}

long on_sysconf(int name) asm("sysconf");
long on_sysconf(int name) {
  static const auto real = reinterpret_cast<decltype(&on_sysconf)>(dlsym(RTLD_NEXT, "sysconf"));
  if (name == _SC_PHYS_PAGES) return static_cast<long>(host_bytes() / page_bytes());
  if (name == _SC_AVPHYS_PAGES) return static_cast<long>(available_host_bytes() / page_bytes());
  return real(name);
}

}  // namespace mock
