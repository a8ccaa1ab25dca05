// Replaces file operations of the C library in this test program.
#include "file_faults.h"

#include <dlfcn.h>

#include <cerrno>
#include <cstdio>
#include <utility>

namespace {

thread_local oasis::train::FileWatcher* active_watcher = nullptr;

bool is_allowed(const char* path, bool creates) {
  if (active_watcher == nullptr) return true;
  auto* watcher = std::exchange(active_watcher, nullptr);
  const bool allowed = (*watcher)(path, creates) || !creates;
  active_watcher = watcher;
  errno = allowed ? 0 : ENOSPC;
  return allowed;
}

template <typename Result = int, typename... Arguments>
Result call_libc(const char* name, Arguments... arguments) {
  static void* const libc = ::dlopen("libc.so.6", RTLD_LAZY);
  return reinterpret_cast<Result (*)(Arguments...)>(::dlsym(libc, name))(arguments...);
}

}  // namespace

void oasis::train::watch_files(FileWatcher watcher) {
  static FileWatcher stored;
  stored = std::move(watcher);
  active_watcher = stored ? &stored : nullptr;
}

std::FILE* watched_fopen(const char* path, const char* mode) __asm__("fopen");
int watched_mkdir(const char* path, unsigned mode) __asm__("mkdir");
int watched_rename(const char* from, const char* to) __asm__("rename");
int watched_exchange(int, const char*, int, const char*, unsigned) __asm__("renameat2");
int watched_remove(const char* path) __asm__("remove");
int watched_unlink(const char* path) __asm__("unlink");
int watched_unlinkat(int folder, const char* path, int flags) __asm__("unlinkat");
int skipped_fsync(int file) __asm__("fsync");

std::FILE* watched_fopen(const char* path, const char* mode) {
  if (mode[0] == 'w' && !is_allowed(path, true)) return nullptr;
  return call_libc<std::FILE*>("fopen", path, mode);
}

int watched_mkdir(const char* path, unsigned mode) {
  return is_allowed(path, true) ? call_libc("mkdir", path, mode) : -1;
}

int watched_rename(const char* from, const char* to) {
  return is_allowed(from, false) ? call_libc("rename", from, to) : -1;
}

int watched_exchange(int in, const char* from, int into, const char* to, unsigned flags) {
  return is_allowed(from, false) ? call_libc("renameat2", in, from, into, to, flags) : -1;
}

int watched_remove(const char* path) {
  return is_allowed(path, false) ? call_libc("remove", path) : -1;
}

int watched_unlink(const char* path) {
  return is_allowed(path, false) ? call_libc("unlink", path) : -1;
}

int watched_unlinkat(int folder, const char* path, int flags) {
  return is_allowed(path, false) ? call_libc("unlinkat", folder, path, flags) : -1;
}

// A killed process loses nothing that it has written, so waiting for the disk only costs time.
int skipped_fsync(int /*file*/) { return 0; }
