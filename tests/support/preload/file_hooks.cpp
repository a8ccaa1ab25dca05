// Wraps file operations of the C library, as support/file_steps.h describes.
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/types.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdarg>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <string_view>

namespace {

bool named_file_exists(const char* variable) {
  const char* path = std::getenv(variable);
  return path != nullptr && ::access(path, F_OK) == 0;
}

/// Whether this process stops itself after each file operation, for its parent test to continue it.
/// Its own child processes must not stop, because nothing would continue them.
bool is_stepped() {
  const char* parent = std::getenv("OASIS_TEST_STEPPED_BY");
  return parent != nullptr && std::atoi(parent) == ::getppid();
}

void after_operation_on(std::string_view path) {
  if (path.starts_with("/proc/") || path.starts_with("/sys/")) return;
  const int error = errno;
  if (is_stepped()) std::raise(SIGSTOP);
  static std::atomic<bool> interrupted{false};
  if (named_file_exists("OASIS_TEST_INTERRUPT_AFTER") && !interrupted.exchange(true)) {
    std::raise(SIGINT);
  }
  errno = error;
}

template <typename Function>
Function* original(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

int open_with(const char* name, const char* path, int flags, std::va_list more) {
  const bool has_mode = (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE;
  const mode_t mode = has_mode ? va_arg(more, mode_t) : 0;
  const int file = original<int(const char*, int, ...)>(name)(path, flags, mode);
  if (file >= 0) after_operation_on(path);
  return file;
}

std::FILE* fopen_with(const char* name, const char* path, const char* mode) {
  std::FILE* file = original<std::FILE*(const char*, const char*)>(name)(path, mode);
  if (file != nullptr) after_operation_on(path);
  return file;
}

}  // namespace

// The asm labels export the hooks under libc's names without clashing with the declarations and
// inline wrappers in the system headers.
#pragma GCC visibility push(default)
int hooked_open(const char* path, int flags, ...) __asm__("open");
int hooked_open64(const char* path, int flags, ...) __asm__("open64");
std::FILE* hooked_fopen(const char* path, const char* mode) __asm__("fopen");
std::FILE* hooked_fopen64(const char* path, const char* mode) __asm__("fopen64");
int hooked_mkdir(const char* path, mode_t mode) __asm__("mkdir");
int hooked_rename(const char* from, const char* to) __asm__("rename");
ssize_t hooked_read(int file, void* bytes, std::size_t count) __asm__("read");
#pragma GCC visibility pop

int hooked_open(const char* path, int flags, ...) {
  std::va_list more;
  va_start(more, flags);
  const int file = open_with("open", path, flags, more);
  va_end(more);
  return file;
}

int hooked_open64(const char* path, int flags, ...) {
  std::va_list more;
  va_start(more, flags);
  const int file = open_with("open64", path, flags, more);
  va_end(more);
  return file;
}

std::FILE* hooked_fopen(const char* path, const char* mode) {
  return fopen_with("fopen", path, mode);
}

std::FILE* hooked_fopen64(const char* path, const char* mode) {
  return fopen_with("fopen64", path, mode);
}

int hooked_mkdir(const char* path, mode_t mode) {
  const int result = original<int(const char*, mode_t)>("mkdir")(path, mode);
  if (result == 0) after_operation_on(path);
  return result;
}

int hooked_rename(const char* from, const char* to) {
  const int result = original<int(const char*, const char*)>("rename")(from, to);
  if (result == 0) after_operation_on(to);
  return result;
}

ssize_t hooked_read(int file, void* bytes, std::size_t count) {
  const int error = errno;
  while (named_file_exists("OASIS_TEST_STALL_READS_AFTER")) ::pause();
  errno = error;
  return original<ssize_t(int, void*, std::size_t)>("read")(file, bytes, count);
}
