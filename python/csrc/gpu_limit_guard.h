#pragma once

#include <c10/util/Exception.h>

#include "core/gpu_memory.h"

namespace oasis::python {

/// Gives the script its VRAM limits back at the end of a call whose memory planner replaces them.
class GpuLimitGuard {
 public:
  GpuLimitGuard() = default;
  GpuLimitGuard(const GpuLimitGuard&) = delete;
  GpuLimitGuard& operator=(const GpuLimitGuard&) = delete;

  ~GpuLimitGuard() {
    try {
      restore_gpu_limits();
    } catch (const c10::Error&) {  // NOLINT(bugprone-empty-catch)
      // After a fatal CUDA error every call fails, and the script gets the first of those errors.
    }
  }
};

}  // namespace oasis::python
