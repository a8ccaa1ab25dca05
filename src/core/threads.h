#pragma once

#include <filesystem>
#include <istream>

namespace oasis {

/// `wanted` threads, or for 0 as many as this process has CPUs: the smaller of its affinity mask
/// (taskset, Slurm) and its cgroup's quota (containers).
int thread_count(int wanted);

/// The smallest CPU quota, rounded up to whole CPUs, of the cgroups listed in `groups` (as in
/// /proc/self/cgroup) and their parents, which are mounted below `root`. 0: there is none.
int cgroup_cpu_quota(std::istream& groups, const std::filesystem::path& root);

}  // namespace oasis
