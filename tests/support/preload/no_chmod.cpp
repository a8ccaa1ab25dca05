// A library for LD_PRELOAD. It refuses hard links and changes of permissions, as some SMB shares
// do.
#include <cerrno>

namespace {

int refuse() {
  errno = EPERM;
  return -1;
}

}  // namespace

#pragma GCC visibility push(default)
int refuse_link() __asm__("link");
int refuse_linkat() __asm__("linkat");
int refuse_chmod() __asm__("chmod");
int refuse_fchmod() __asm__("fchmod");
int refuse_fchmodat() __asm__("fchmodat");
#pragma GCC visibility pop

int refuse_link() { return refuse(); }
int refuse_linkat() { return refuse(); }
int refuse_chmod() { return refuse(); }
int refuse_fchmod() { return refuse(); }
int refuse_fchmodat() { return refuse(); }
