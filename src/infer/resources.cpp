#include "infer/resources.h"

#include <algorithm>

#include "core/threads.h"

namespace oasis::infer {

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
