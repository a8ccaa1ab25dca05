#include <gtest/gtest.h>

#include "core/assumed_cpu_bf16.h"
#include "core/precision.h"
#include "oasis/core/device.h"

namespace oasis {
namespace {

c10::ScalarType default_assuming(const char* value, c10::Device device = c10::kCPU) {
  const test::AssumedCpuBf16 assumed(value);
  return precision_from("", device);
}

TEST(DefaultPrecision, FollowsTheCpuUnlessTheEnvironmentOverridesIt) {
  EXPECT_EQ(default_assuming(""), processor_multiplies_bf16() ? c10::kBFloat16 : c10::kFloat);
  EXPECT_EQ(default_assuming("1"), c10::kBFloat16);
  EXPECT_EQ(default_assuming("0"), c10::kFloat);
  EXPECT_EQ(default_assuming("0", c10::Device(c10::kCUDA, 0)), c10::kBFloat16);
}

TEST(DefaultPrecision, OverrideLeavesExplicitPrecisionsAndCpuDetectionAlone) {
  const bool has_bf16 = processor_multiplies_bf16();
  for (const char* value : {"0", "1"}) {
    const test::AssumedCpuBf16 assumed(value);
    EXPECT_EQ(processor_multiplies_bf16(), has_bf16);
    EXPECT_EQ(precision_from("fp32", c10::kCPU), c10::kFloat);
    EXPECT_EQ(precision_from("bf16", c10::kCPU), c10::kBFloat16);
  }
}

}  // namespace
}  // namespace oasis
