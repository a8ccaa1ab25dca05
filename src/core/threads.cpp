#include "core/threads.h"

#include <sched.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <limits>
#include <map>
#include <string>
#include <thread>

#include "core/cgroups.h"

// From OpenMP 4.5's omp.h, which clang-tidy lacks.
extern "C" {
int omp_get_num_places() noexcept;
int omp_get_place_num_procs(int place) noexcept;
void omp_get_place_proc_ids(int place, int* ids) noexcept;
}

namespace oasis {
namespace {

int process_quota() {
  static const int quota = [] {
    std::ifstream groups("/proc/self/cgroup");
    return cgroup_cpu_quota(groups, "/sys/fs/cgroup");
  }();
  return quota;
}

CpuTopology process_topology() {
  return {read_topology(allowed_cpus(), "/sys/devices/system/cpu").cores, process_quota()};
}

int within_quota(std::size_t count, int quota) {
  const int all = std::max(1, static_cast<int>(count));
  return quota > 0 ? std::min(all, quota) : all;
}

/// Returns this cgroup's own quota in CPUs, rounded up, or 0 if it has none ("max" in v2, -1 in
/// v1).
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

CpuTopology read_topology(const std::set<int>& cpus, const std::filesystem::path& devices) {
  std::map<int, std::vector<int>> by_first_sibling;
  for (const int cpu : cpus) {
    std::ifstream siblings(devices / ("cpu" + std::to_string(cpu)) /
                           "topology/thread_siblings_list");
    int first = 0;
    by_first_sibling[siblings >> first ? first : cpu].push_back(cpu);
  }
  CpuTopology topology;
  for (const auto& core : by_first_sibling) topology.cores.push_back(core.second);
  return topology;
}

int choose_threads(int wanted, std::string_view omp_num_threads, const CpuTopology& topology) {
  if (wanted > 0) return wanted;
  omp_num_threads.remove_prefix(
      std::min(omp_num_threads.find_first_not_of(' '), omp_num_threads.size()));
  std::from_chars(omp_num_threads.begin(), omp_num_threads.end(), wanted);
  return wanted > 0 ? wanted : within_quota(topology.cores.size(), topology.quota);
}

int thread_count(int wanted) {
  const char* variable = std::getenv("OMP_NUM_THREADS");
  return choose_threads(wanted, variable == nullptr ? "" : variable,
                        wanted > 0 ? CpuTopology() : process_topology());
}

std::set<int> allowed_cpus() {
  std::set<int> cpus;
  cpu_set_t mask;
  const bool fits = ::sched_getaffinity(0, sizeof(mask), &mask) == 0;
  const int end = fits ? CPU_SETSIZE : static_cast<int>(std::thread::hardware_concurrency());
  for (int cpu = 0; cpu < end; ++cpu) {
    if (!fits || CPU_ISSET(cpu, &mask)) cpus.insert(cpu);
  }
  for (int place = 0; place < omp_get_num_places(); ++place) {
    std::vector<int> ids(static_cast<std::size_t>(omp_get_place_num_procs(place)));
    omp_get_place_proc_ids(place, ids.data());
    cpus.insert(ids.begin(), ids.end());
  }
  return cpus;
}

int cpu_count() { return within_quota(allowed_cpus().size(), process_quota()); }

std::vector<int> cpus_of_rank(const CpuTopology& topology, int rank, int ranks) {
  const auto cores = std::ssize(topology.cores);
  std::vector<int> cpus;
  for (std::int64_t number = 0; const std::vector<int>& core : topology.cores) {
    if (cores / ranks < 2 || number++ * ranks / cores == rank)
      cpus.insert(cpus.end(), core.begin(), core.end());
  }
  return cpus;
}

void spread_over_places(int rank, int ranks) {
  if (omp_get_num_places() == 0) return;
  cpu_set_t mask;
  CPU_ZERO(&mask);
  for (const int cpu : cpus_of_rank(process_topology(), rank, ranks)) CPU_SET(cpu, &mask);
  ::sched_setaffinity(0, sizeof(mask), &mask);
}

}  // namespace oasis
