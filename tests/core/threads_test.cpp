#include "core/threads.h"

#include <gtest/gtest.h>
#include <sched.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <thread>

#include "support/folder_test.h"

namespace oasis {
namespace {

TEST(ThreadCount, FollowsTheAffinityMask) {
  std::thread([] {  // the affinity mask is per thread, so other tests are not affected
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET(sched_getcpu(), &one);
    ASSERT_EQ(sched_setaffinity(0, sizeof(one), &one), 0);
    EXPECT_EQ(cpu_count(), 1);
    EXPECT_EQ(thread_count(5), 5);
  })
      .join();
}

class CpuQuota : public test::FolderTest {
 protected:
  void write(const std::string& file, const std::string& text) const {
    write_file(file, text + "\n");
  }

  int quota(const std::string& groups) const {
    std::istringstream stream(groups);
    return cgroup_cpu_quota(stream, folder_);
  }
};

TEST_F(CpuQuota, IsTheSmallestOfAGroupAndItsParents) {
  EXPECT_EQ(quota("0::/pod/job\n"), 0);
  write("pod/job/cpu.max", "max 100000");
  EXPECT_EQ(quota("0::/pod/job\n"), 0);
  write("pod/cpu.max", "800000 100000");
  EXPECT_EQ(quota("0::/pod/job\n"), 8);
  write("pod/job/cpu.max", "250000 100000");
  EXPECT_EQ(quota("0::/pod/job\n"), 3);
  write("cpu.max", "10000 100000");
  EXPECT_EQ(quota("0::/pod/job\n"), 1);
  EXPECT_EQ(quota("0::/\n"), 1);
}

TEST_F(CpuQuota, ReadsVersion1InsideAContainer) {
  const std::string groups = "5:cpuset:/other\n4:cpu,cpuacct:/docker/name-outside\n0::/\n";
  write("cpu/cpu.cfs_period_us", "50000");
  write("cpu/cpu.cfs_quota_us", "-1");
  EXPECT_EQ(quota(groups), 0);
  write("cpu/cpu.cfs_quota_us", "200000");
  write("cpu/other/cpu.cfs_period_us", "50000");
  write("cpu/other/cpu.cfs_quota_us", "50000");
  EXPECT_EQ(quota(groups), 4);
}

class Topology : public test::FolderTest {
 protected:
  /// Reads a fake topology in which CPUs 0 to 7 are four cores with two threads each, and CPUs 8
  /// and 9 are cores with one thread.
  CpuTopology of(const std::set<int>& mask) const {
    for (int cpu = 0; cpu < 10; ++cpu) {
      write_file("cpu" + std::to_string(cpu) + "/topology/thread_siblings_list",
                 cpu < 8 ? std::to_string(cpu % 4) + "," + std::to_string(cpu % 4 + 4)
                         : std::to_string(cpu));
    }
    return read_topology(mask, folder_);
  }
};

TEST_F(Topology, TheDefaultIsThePhysicalCoresWithinMaskAndQuota) {
  EXPECT_EQ(choose_threads(0, "", of({0, 1, 2, 3, 4, 5, 6, 7, 8, 9})), 6);
  EXPECT_EQ(choose_threads(0, "", of({1, 5})), 1);
  EXPECT_EQ(choose_threads(0, "", of({4, 5})), 2);
  EXPECT_EQ(choose_threads(0, "", of({20, 21, 22})), 3) << "CPUs that sysfs does not describe";
  EXPECT_EQ(choose_threads(0, "", {of({0, 1, 2, 3}).cores, 3}), 3);
  EXPECT_EQ(choose_threads(0, "", {of({0, 1, 4, 5}).cores, 3}), 2);
}

TEST_F(Topology, TheOptionComesBeforeTheVariable) {
  const CpuTopology two = of({0, 1});
  EXPECT_EQ(choose_threads(7, "5", two), 7);
  for (const char* five : {"5", " 5", "5,2"}) EXPECT_EQ(choose_threads(0, five, two), 5);
  for (const char* invalid : {"0", "-3", "many", " ", "99999999999"}) {
    EXPECT_EQ(choose_threads(0, invalid, two), 2) << invalid;
  }
}

TEST_F(Topology, RanksGetWholeCoresAndNeverOnlyOne) {
  const CpuTopology four = of({0, 1, 2, 3, 4, 5, 6, 7});
  EXPECT_EQ(cpus_of_rank(four, 0, 2), (std::vector{0, 4, 1, 5}));
  EXPECT_EQ(cpus_of_rank(four, 1, 2), (std::vector{2, 6, 3, 7}));
  EXPECT_EQ(cpus_of_rank(four, 2, 3).size(), 8U);
}

}  // namespace
}  // namespace oasis
