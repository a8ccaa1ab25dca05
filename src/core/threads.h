#pragma once

#include <filesystem>
#include <istream>
#include <set>
#include <string_view>
#include <vector>

namespace oasis {

/// The CPUs that a job may use.
struct CpuTopology {
  std::vector<std::vector<int>> cores;  ///< the logical CPUs of each physical core
  int quota = 0;                        ///< of its cgroup, in whole CPUs; 0: none
};

/// Groups `cpus` by core, as the folder `devices` (/sys/devices/system/cpu) describes them. A CPU
/// that it does not describe is a core of its own.
CpuTopology read_topology(const std::set<int>& cpus, const std::filesystem::path& devices);

/// The number of compute threads: `wanted` (`--threads`) if it is above 0, else the first number of
/// `omp_num_threads` if that is valid, else the physical cores within the quota.
int choose_threads(int wanted, std::string_view omp_num_threads, const CpuTopology& topology);

/// `choose_threads` for this process.
int thread_count(int wanted);

/// Returns the CPUs of the calling thread's affinity mask and of OpenMP's places. The places
/// preserve the mask from before OpenMP pinned the thread.
std::set<int> allowed_cpus();

/// The logical CPUs within the affinity mask (taskset, Slurm) and the quota (containers).
int cpu_count();

/// The CPUs of one of `ranks` processes: its share of the cores, or all if a share is below two.
std::vector<int> cpus_of_rank(const CpuTopology& topology, int rank, int ranks);

/// With OMP_PROC_BIND or OMP_PLACES, libgomp pins the main thread to one core as it loads, and new
/// threads and processes inherit that core. This gives the calling thread `cpus_of_rank` instead,
/// and does nothing without binding. Only for a program's entry point and its launcher of ranks.
void spread_over_places(int rank = 0, int ranks = 1);

/// The smallest CPU quota, rounded up to whole CPUs, of the cgroups listed in `groups` (as in
/// /proc/self/cgroup) and their parents, which are mounted below `root`. 0: there is none.
int cgroup_cpu_quota(std::istream& groups, const std::filesystem::path& root);

}  // namespace oasis
