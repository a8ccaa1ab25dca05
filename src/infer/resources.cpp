#include "infer/resources.h"

#include <algorithm>
#include <limits>

#include "core/memory.h"
#include "core/threads.h"
#include "oasis/core/device.h"

namespace oasis::infer {

std::int64_t memory_budget(const std::vector<c10::Device>& devices) {
  std::int64_t least = std::numeric_limits<std::int64_t>::max();
  for (const c10::Device device : devices) {
    const std::int64_t all =
        device.is_cpu() ? available_memory() / 10 * 6 : device_memory(device) / 10 * 7;
    least = std::min(least, all / std::ranges::count(devices, device));
  }
  return least;
}

ThreadShares share_threads(int threads, bool network, const std::vector<c10::Device>& devices) {
  const int all = thread_count(threads);
  const int half = (all + 1) / 2;
  const int quarter = (all + 3) / 4;
  const auto copies =
      std::max<std::int64_t>(1, std::ranges::count(devices, c10::kCPU, &c10::Device::type));
  const int model = std::max(1, (network ? all : half) / static_cast<int>(copies));
  return {model, network ? quarter : half};
}

}  // namespace oasis::infer
