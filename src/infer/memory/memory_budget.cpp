#include "infer/memory/memory_budget.h"

#include <malloc.h>

#include <algorithm>

#include "core/gpu_memory.h"
#include "core/memory.h"

namespace oasis::infer {
namespace {

constexpr std::int64_t kWorkspaceBytes = 300'000'000;
constexpr std::int64_t kFragmentationPercent = 15;

std::int64_t free_host_memory() {
#ifdef __GLIBC__
  malloc_trim(0);  // so that heap memory freed after an earlier video counts as available
#endif
  const bool known = process_memory("VmRSS") > 0;
  return known ? available_memory() : MemoryBudget::kUnlimited;
}

}  // namespace

std::int64_t MemoryBudget::on_device(const MemoryNeed& need) const {
  return need.device + (kind == Kind::cpu || shared ? need.host : 0);
}

std::int64_t MemoryBudget::margin(const MemoryNeed& need) const {
  if (kind == Kind::gpu) return kWorkspaceBytes + need.device / 100 * kFragmentationPercent;
  return kind == Kind::cpu ? on_device(need) / 3 * 2 : 0;
}

bool MemoryBudget::host_holds(const MemoryNeed& need) const {
  return need.pinned <= host / 2 && need.host <= host / 4 * 3;
}

bool MemoryBudget::holds(const MemoryNeed& need, double of_margin) const {
  const auto spare = static_cast<std::int64_t>(of_margin * static_cast<double>(margin(need)));
  return on_device(need) + spare <= device && host_holds(need);
}

MemoryBudget fixed_budget(std::int64_t bytes) {
  return {.device = bytes > 0 ? bytes : MemoryBudget::kUnlimited};
}

MemoryBudget measure_budget(const std::vector<c10::Device>& devices) {
  const std::int64_t host = free_host_memory();
  MemoryBudget budget;
  budget.kind = devices.front().is_cpu() ? MemoryBudget::Kind::cpu : MemoryBudget::Kind::gpu;
  if (budget.kind == MemoryBudget::Kind::gpu) budget.host = host;
  for (const c10::Device device : devices) {
    const GpuMemory memory = device.is_cpu() ? GpuMemory{0, host, 0} : claim_gpu_memory(device);
    const std::int64_t part = memory.available / std::ranges::count(devices, device);
    if (part >= budget.device) continue;
    budget.device = part;
    budget.weights = memory.allocated;
    budget.others = memory.others;
    budget.shared = memory.shared;
  }
  return budget;
}

}  // namespace oasis::infer
