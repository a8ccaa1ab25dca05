#include "train/run/run_health.h"

#include <gtest/gtest.h>

#include <limits>

namespace oasis::train {
namespace {

TEST(RunHealth, ACheckpointIsProvedByEnoughFiniteStepsAfterIt) {
  RunHealth health(3);
  for (std::int64_t step = 1; step <= 3; ++step) health.add(step, true, {});
  EXPECT_EQ(health.proved_until(), 0);
  health.add(4, true, {});
  EXPECT_EQ(health.proved_until(), 1);
  health.add(5, false, {});
  EXPECT_TRUE(health.skipping());
  for (std::int64_t step = 6; step <= 7; ++step) health.add(step, true, {});
  EXPECT_FALSE(health.skipping());
  EXPECT_EQ(health.proved_until(), 1) << "the skipped step is among the three after step 4";
  health.add(8, true, {});
  EXPECT_EQ(health.proved_until(), 5);
}

TEST(RunHealth, ARunDivergesByStepsInARow) {
  RunHealth health(2, 10);
  EXPECT_EQ(health.last_finite(), 10);
  health.add(11, false, {});
  health.add(12, true, {});
  health.add(13, false, {});
  EXPECT_FALSE(health.diverged());
  health.add(14, false, {});
  EXPECT_TRUE(health.diverged());
  EXPECT_EQ(health.last_finite(), 12);
}

TEST(RunHealth, FiniteStepsFarFromTheBestProveNothing) {
  RunHealth health(5);
  std::int64_t step = 0;
  const auto add = [&](int count, double gain) {
    for (int i = 0; i < count; ++i) health.add(++step, true, gain);
  };
  add(20, 1.0);
  add(1, -60.0);  // One outlier, such as a black clip, does not mean that the run went astray.
  EXPECT_FALSE(health.astray());
  add(20, 0.0);
  const std::int64_t proved = health.proved_until();
  EXPECT_EQ(proved, 36);
  add(15, -30.0);
  EXPECT_TRUE(health.astray());
  add(15, std::numeric_limits<double>::quiet_NaN());
  EXPECT_TRUE(health.astray());
  // Only the steps before the median gain fell count as proof.
  EXPECT_LE(health.proved_until(), 41);
  add(20, 0.5);
  EXPECT_FALSE(health.astray());
  EXPECT_GT(health.proved_until(), 71);
}

TEST(RunHealth, AResumedRunKnowsHowGoodItWas) {
  RunHealth health(5, 100, 2.0);
  for (std::int64_t step = 101; step <= 110; ++step) health.add(step, true, -20.0);
  EXPECT_TRUE(health.astray());
}

}  // namespace
}  // namespace oasis::train
