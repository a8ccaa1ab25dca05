#pragma once

#include <c10/core/Device.h>

#include "core/gpu_inventory.h"

namespace oasis::infer {

/// The last GPU if there is one, as in mock_values_test; otherwise the CPU.
inline c10::Device last_device() {
  if (gpu_count() == 0) return c10::kCPU;
  return {c10::kCUDA, static_cast<c10::DeviceIndex>(gpu_count() - 1)};
}

}  // namespace oasis::infer
