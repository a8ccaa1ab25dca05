#include <gtest/gtest.h>

#include "twin_run.h"

namespace oasis::train {
namespace {

TEST(MixedPrecision, StaysWithinThreeTimesAutocastsDistanceFromFp32) {
  // In four steps the loss falls by 3.4%, which is 15 times the limit.
  const testing::TwinRun run("mixed_precision", "--set precision=bf16", /*steps=*/4);
  EXPECT_LT(run.curve_error("loss"), 3 * run.autocast_error("loss"));
}

}  // namespace
}  // namespace oasis::train
