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
  std::thread([] {  // the mask belongs to a thread, so other tests keep theirs
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET(sched_getcpu(), &one);
    ASSERT_EQ(sched_setaffinity(0, sizeof(one), &one), 0);
    EXPECT_EQ(thread_count(0), 1);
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

}  // namespace
}  // namespace oasis
