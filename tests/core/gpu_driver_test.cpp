#include "core/gpu_driver.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "core/clock.h"
#include "support/folder_test.h"
#include "support/waiting.h"

namespace oasis {
namespace {

/// Puts a stand-in for nvidia-smi first on the PATH.
class GpuDriver : public test::FolderTest {
 protected:
  void SetUp() override {
    const char* path = std::getenv("PATH");
    path_ = path != nullptr ? path : "";
    setenv("PATH", (folder_.string() + ":" + path_).c_str(), 1);
  }
  void TearDown() override { setenv("PATH", path_.c_str(), 1); }

  void nvidia_smi_runs(const std::string& commands) const {
    std::ofstream(folder_ / "nvidia-smi") << "#!/bin/sh\n" << commands << "\n";
    std::filesystem::permissions(folder_ / "nvidia-smi", std::filesystem::perms::owner_all);
  }

 private:
  std::string path_;
};

TEST_F(GpuDriver, VersionIsThatOfTheFirstGpu) {
  nvidia_smi_runs("echo 550.163.01; echo 550.163.01");
  EXPECT_EQ(nvidia_driver_version(test::kLongestWait), "550.163.01");
}

TEST_F(GpuDriver, IsFoundOutsideThePathAsInWsl) {
  nvidia_smi_runs("echo 999.2");
  setenv("PATH", (folder_ / "empty").c_str(), 1);
  EXPECT_EQ(nvidia_driver_version(test::kLongestWait, folder_ / "nvidia-smi"), "999.2");
}

TEST_F(GpuDriver, OutputOfAFailedQueryIsIgnored) {
  nvidia_smi_runs("echo 'Failed to initialize NVML. NVML library version: 999.1'; exit 18");
  EXPECT_NE(nvidia_driver_version(test::kLongestWait), "999.1");
}

TEST_F(GpuDriver, AQueryThatHangsIsGivenUp) {
  nvidia_smi_runs("echo 999.1; exec sleep 600");
  const auto start = std::chrono::steady_clock::now();
  EXPECT_NE(nvidia_driver_version(std::chrono::milliseconds(100)), "999.1");
  EXPECT_LT(seconds_since(start), test::kLongestWait.count());
}

TEST(MissingGpu, AnOldDriverIsNamedWithTheWayToUpgrade) {
  for (const bool with_cuda : {false, true}) {
    const std::string note = explain_missing_gpu("579.99", with_cuda, "");
    EXPECT_THAT(note, testing::HasSubstr("driver 579.99 is too old: CUDA 13 needs 580 or newer"));
    EXPECT_THAT(note, testing::HasSubstr("Upgrade"));
    EXPECT_EQ(note.find("scripts/setup") == std::string::npos, with_cuda) << note;
  }
}

TEST_F(GpuDriver, NamesTheGpus) {
  nvidia_smi_runs("[ $1 = --query-gpu=name ] && echo NVIDIA H100");
  EXPECT_EQ(nvidia_gpu_names(), "NVIDIA H100\n");
}

TEST(MissingGpu, TheCompatibilityPackageIsNamedExceptForConsumerGpus) {
  const auto names_package =
      testing::AllOf(testing::HasSubstr("cuda-compat-13-0"), testing::HasSubstr("LD_LIBRARY_PATH"));
  EXPECT_THAT(explain_missing_gpu("570.86.15", true, "", 12080, "NVIDIA H100\n"), names_package);
  EXPECT_THAT(explain_missing_gpu("570.86.15", false, ""), names_package);
  EXPECT_THAT(explain_missing_gpu("570.86.15", true, "", 12080, "NVIDIA GeForce RTX 4090\n"),
              testing::Not(testing::HasSubstr("compat")));
}

TEST(MissingGpu, TheDriverLibraryDecides) {
  EXPECT_THAT(explain_missing_gpu("570.86.15", false, "", 13000),
              testing::HasSubstr("build has no CUDA"));
  EXPECT_EQ(explain_missing_gpu("570.86.15", true, "", 13000), "") << "the GPUs are hidden";
  EXPECT_THAT(explain_missing_gpu("570.86.15", true, "Error 804", 13000),
              testing::HasSubstr("through the compatibility package (Error 804)"));
  EXPECT_THAT(explain_missing_gpu("580.65.06", true, "too old", 12040),
              testing::HasSubstr("supports only CUDA 12.4"));
}

TEST(MissingGpu, ANewDriverLeavesTheBuildOrCudaToBlame) {
  EXPECT_THAT(explain_missing_gpu("580.65.06", false, ""), testing::HasSubstr("build has no CUDA"));
  EXPECT_THAT(explain_missing_gpu("1000.1", true, "unknown error"),
              testing::HasSubstr("cannot use the NVIDIA driver (unknown error)"));
}

TEST(MissingGpu, NoDriverAndHiddenGpusNeedNoExplanation) {
  EXPECT_EQ(explain_missing_gpu("", false, ""), "");
  EXPECT_EQ(explain_missing_gpu("", true, ""), "");
  EXPECT_EQ(explain_missing_gpu("580.65.06", true, ""), "");
}

}  // namespace
}  // namespace oasis
