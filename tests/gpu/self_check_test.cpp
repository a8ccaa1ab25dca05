#include <gmock/gmock.h>
#include <torch/cuda.h>

#include <iostream>
#include <string>

#include "frame_ops/custom_kernels.h"

namespace oasis::frame_ops {
namespace {

TEST(SelfCheckOnGpu, EveryKernelPasses) {
  if (!torch::cuda::is_available()) GTEST_SKIP() << "no GPU here";
  const std::string summary = recheck_kernels(c10::kCUDA);
  if (summary.starts_with("not used")) GTEST_SKIP() << summary;
  std::cout << "kernels: " << summary << '\n';  // for the report of scripts/gpu_check
  EXPECT_THAT(summary, testing::HasSubstr("passed the self-check"));
  EXPECT_THAT(summary, testing::Not(testing::HasSubstr("FAILED")));
}

}  // namespace
}  // namespace oasis::frame_ops
