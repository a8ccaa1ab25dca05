#include "core/memory.h"

#include <dlfcn.h>
#include <gtest/gtest.h>
#include <malloc.h>

#include <cstdint>
#include <cstdlib>

#ifndef __SANITIZE_ADDRESS__  // AddressSanitizer replaces glibc's allocator.

/// Makes every glibc behave like 2.34 and older, which refuse an mmap threshold above 32 MiB.
// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" int mallopt(int parameter, int value) noexcept {
  if (parameter == M_MMAP_THRESHOLD && value > 32 << 20) return 0;
  return reinterpret_cast<int (*)(int, int)>(dlsym(RTLD_NEXT, "mallopt"))(parameter, value);
}

namespace oasis {
namespace {

/// Whether a large block stays in this process after it has been freed.
bool keeps_a_freed_block() {
  constexpr std::int64_t bytes = 256 << 20;
  void* volatile block = std::malloc(bytes);
  const std::int64_t before = process_memory("VmSize");
  std::free(block);
  return process_memory("VmSize") > before - bytes / 2;
}

TEST(KeepFreedMemory, WorksWhereGlibcRefusesALargeThreshold) {
  EXPECT_EXIT(  // in a process of its own, since the settings cannot be undone
      {
        keep_freed_memory();
        std::_Exit(keeps_a_freed_block() ? 0 : 1);
      },
      testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace oasis

#endif
