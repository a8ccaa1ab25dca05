// Compares the memory plan of inference with what LibTorch allocates. scripts/memory_table covers
// more cases; these tests use small GPUs instead of large frames.
#include <algorithm>
#include <regex>
#include <string>

#include "dry_run.h"

namespace mock {
namespace {

using testing::HasSubstr;
using testing::Not;

class InferenceMemory : public DryRun {
 protected:
  /// Upscales `frames` frames of noise, 480x270 each, on a GPU with `free_mib` of free VRAM.
  Outcome upscale(int frames, int free_mib, const std::string& options) const {
    make_noise("480x270", frames);
    return run(
        "oasis-infer noise.y4m out.mkv --offline --overwrite --fit 320x180 --codec ffv1 " + options,
        "MOCK_CUDA_VRAM_MIB=8192 MOCK_CUDA_TAKEN_MIB=" + std::to_string(8192 - free_mib));
  }

  static void expect_as_planned(const Outcome& outcome) {
    ASSERT_TRUE(succeeded(outcome));
    EXPECT_EQ(outcome.peak("out-of-memory errors"), 0);
    std::smatch found;
    ASSERT_TRUE(std::regex_search(outcome.output, found, std::regex(R"(; VRAM ([\d.]+) GB)")))
        << outcome.output;
    const double allocated = outcome.peak("allocated GB, cuda:0");
    EXPECT_NEAR(std::stod(found[1]), allocated, std::max(0.05, 0.15 * allocated)) << outcome.output;
    constexpr double rounding = 0.005;  // the printed plan is rounded to 0.01 GB
    EXPECT_LE(allocated, 1.05 * (std::stod(found[1]) + rounding)) << outcome.output;
  }
};

TEST_F(InferenceMemory, AClipModelAllocatesWhatItPlans) {
  const Outcome whole = upscale(58, 7000, "--model oasis-tiny");
  expect_as_planned(whole);
  EXPECT_THAT(whole.output, HasSubstr("33 frames at a time, untiled"));
}

TEST_F(InferenceMemory, AChainFitsBesideOtherPrograms) {
  const Outcome outcome = upscale(58, 1400, "--model oasis-tiny+oasis-student");
  expect_as_planned(outcome);
  EXPECT_THAT(outcome.output, HasSubstr("staged in RAM"));
}

TEST_F(InferenceMemory, APerFrameModelAllocatesWhatItPlans) {
  expect_as_planned(upscale(3, 7000, "--model oasis-student"));
}

TEST_F(InferenceMemory, WhatCannotFitIsRefusedBeforeTheWork) {
  const Outcome outcome = upscale(3, 520, "--model oasis-student");
  EXPECT_EQ(outcome.status, 4);
  EXPECT_EQ(outcome.launches("cudnn conv"), 0);
  EXPECT_FALSE(exists("out.mkv"));
  EXPECT_THAT(outcome.output, HasSubstr("close the other programs"));
  std::smatch found;
  ASSERT_TRUE(std::regex_search(outcome.output, found, std::regex(R"(--filter scale=\d+:\d+)")))
      << outcome.output;
  const Outcome advised = upscale(3, 520, "--model oasis-student " + found.str());
  EXPECT_TRUE(succeeded(advised));
  EXPECT_THAT(advised.output, Not(HasSubstr("out of memory")));
}

}  // namespace
}  // namespace mock
