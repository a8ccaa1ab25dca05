#pragma once

#include <sys/syscall.h>
#include <unistd.h>

namespace mock {

/// Uses the system call, because glibc has no gettid() before 2.30.
inline bool on_main_thread() { return syscall(SYS_gettid) == getpid(); }

}  // namespace mock
