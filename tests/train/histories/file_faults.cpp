// Replaces file operations of the C library in this test program.
#include "file_faults.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <utility>

namespace {

using oasis::train::FileCall;

thread_local oasis::train::FileWatcher* active_watcher = nullptr;
thread_local oasis::train::ImitatedFileSystem* imitated = nullptr;

bool is_refused(FileCall call, const char* path) {
  thread_local bool is_asking = false;
  if (imitated == nullptr || !imitated->refusal || is_asking) return false;
  is_asking = true;
  const int error = imitated->refusal(call, path);
  is_asking = false;
  if (error != 0) errno = error;
  return error != 0;
}

bool is_allowed(const char* path, FileCall call) {
  if (is_refused(call, path)) return false;
  const bool creates = call == FileCall::create;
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

oasis::train::ImitatedFileSystem::ImitatedFileSystem() { imitated = this; }
oasis::train::ImitatedFileSystem::~ImitatedFileSystem() { imitated = nullptr; }

std::FILE* watched_fopen(const char* path, const char* mode) __asm__("fopen");
int watched_mkdir(const char* path, unsigned mode) __asm__("mkdir");
int watched_rename(const char* from, const char* to) __asm__("rename");
int watched_exchange(int, const char*, int, const char*, unsigned) __asm__("renameat2");
int watched_remove(const char* path) __asm__("remove");
int watched_unlink(const char* path) __asm__("unlink");
int watched_unlinkat(int folder, const char* path, int flags) __asm__("unlinkat");
int skipped_fsync(int file) __asm__("fsync");
ssize_t imitated_pwrite(int file, const void* bytes, size_t count, off_t offset) __asm__("pwrite");
int imitated_link(const char* from, const char* to) __asm__("link");
int imitated_symlink(const char* from, const char* to) __asm__("symlink");
int imitated_flock(int file, int operation) __asm__("flock");
int imitated_statvfs(const char* path, struct statvfs* about) __asm__("statvfs");
int imitated_statx(int, const char*, int, unsigned, struct statx*) __asm__("statx");
int imitated_sleep(const timespec* time, timespec* left) __asm__("nanosleep");

std::FILE* watched_fopen(const char* path, const char* mode) {
  if (mode[0] == 'w' && !is_allowed(path, FileCall::create)) return nullptr;
  return call_libc<std::FILE*>("fopen", path, mode);
}

int watched_mkdir(const char* path, unsigned mode) {
  return is_allowed(path, FileCall::create) ? call_libc("mkdir", path, mode) : -1;
}

int watched_rename(const char* from, const char* to) {
  return is_allowed(from, FileCall::rename) ? call_libc("rename", from, to) : -1;
}

int watched_exchange(int in, const char* from, int into, const char* to, unsigned flags) {
  return is_allowed(from, FileCall::exchange) ? call_libc("renameat2", in, from, into, to, flags)
                                              : -1;
}

int watched_remove(const char* path) {
  return is_allowed(path, FileCall::remove) ? call_libc("remove", path) : -1;
}

int watched_unlink(const char* path) {
  return is_allowed(path, FileCall::remove) ? call_libc("unlink", path) : -1;
}

int watched_unlinkat(int folder, const char* path, int flags) {
  std::error_code no_folder;
  const auto whole =
      std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(folder), no_folder) / path;
  return is_allowed(whole.c_str(), FileCall::remove) ? call_libc("unlinkat", folder, path, flags)
                                                     : -1;
}

// A killed process loses nothing that it has written, so waiting for the disk only costs time.
int skipped_fsync(int file) {
  return is_refused(FileCall::sync, ("/proc/self/fd/" + std::to_string(file)).c_str()) ? -1 : 0;
}

ssize_t imitated_pwrite(int file, const void* bytes, size_t count, off_t offset) {
  if (is_refused(FileCall::write, "")) return -1;
  return call_libc<ssize_t>("pwrite", file, bytes, count, offset);
}

int imitated_link(const char* from, const char* to) {
  return is_refused(FileCall::link, to) ? -1 : call_libc("link", from, to);
}

int imitated_symlink(const char* from, const char* to) {
  return is_refused(FileCall::link, to) ? -1 : call_libc("symlink", from, to);
}

int imitated_flock(int file, int operation) {
  if (imitated == nullptr || !imitated->lock_error) return call_libc("flock", file, operation);
  errno = *imitated->lock_error;
  return errno == 0 ? 0 : -1;
}

int imitated_statvfs(const char* path, struct statvfs* about) {
  const int result = call_libc("statvfs", path, about);
  if (imitated == nullptr || !imitated->free_bytes) return result;
  about->f_frsize = 1;
  about->f_bavail = *imitated->free_bytes;
  return result;
}

int imitated_statx(int folder, const char* path, int flags, unsigned mask, struct statx* about) {
  const int result = call_libc("statx", folder, path, flags, mask, about);
  if (imitated == nullptr || imitated->mount_point != path) return result;
  about->stx_attributes |= 0x2000;  // STATX_ATTR_MOUNT_ROOT
  return 0;
}

int imitated_sleep(const timespec* time, timespec* left) {
  if (imitated == nullptr) return call_libc("nanosleep", time, left);
  imitated->slept_seconds +=
      static_cast<double>(time->tv_sec) + 1e-9 * static_cast<double>(time->tv_nsec);
  return 0;
}
