#include "core/threads.h"

#include <sched.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <limits>
#include <string>
#include <thread>

#include "core/cgroups.h"

namespace oasis {
namespace {

int cpus_in_affinity_mask() {
  cpu_set_t mask;
  if (::sched_getaffinity(0, sizeof(mask), &mask) == 0) return CPU_COUNT(&mask);
  return static_cast<int>(std::thread::hardware_concurrency());  // more CPUs than the mask has bits
}

/// The quota of this cgroup alone; 0 for none, which v2 writes as "max" and v1 as -1.
int own_cpu_quota(const std::filesystem::path& group, bool v2) {
  std::int64_t quota = 0, period = 0;
  if (v2) {
    std::ifstream(group / "cpu.max") >> quota >> period;
  } else {
    std::ifstream(group / "cpu.cfs_quota_us") >> quota;
    std::ifstream(group / "cpu.cfs_period_us") >> period;
  }
  if (quota <= 0 || period <= 0) return 0;
  return static_cast<int>(
      std::min<std::int64_t>((quota - 1) / period + 1, std::numeric_limits<int>::max()));
}

}  // namespace

int cgroup_cpu_quota(std::istream& groups, const std::filesystem::path& root) {
  int smallest = 0;
  for (const auto& [group, v2] : limiting_cgroups(groups, root, "cpu")) {
    const int quota = own_cpu_quota(group, v2);
    if (quota > 0 && (smallest == 0 || quota < smallest)) smallest = quota;
  }
  return smallest;
}

int thread_count(int wanted) {
  if (wanted > 0) return wanted;
  static const int quota = [] {
    std::ifstream groups("/proc/self/cgroup");
    return cgroup_cpu_quota(groups, "/sys/fs/cgroup");
  }();
  const int cpus = std::max(1, cpus_in_affinity_mask());
  return quota > 0 ? std::min(cpus, quota) : cpus;
}

}  // namespace oasis
