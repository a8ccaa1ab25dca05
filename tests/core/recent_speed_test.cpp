#include "core/recent_speed.h"

#include <gtest/gtest.h>

namespace oasis {
namespace {

class RecentSpeedTest : public testing::Test {
 protected:
  /// Finishes `chunks` chunks of ten units in `seconds` each, and returns the rate after them.
  double work(int chunks, int seconds) {
    for (int tick = 1; tick <= chunks * seconds * 5; ++tick) {
      if (tick % (seconds * 5) == 0) done_ += 10;
      speed_.tick(0.2, done_);
    }
    return speed_.rate(done_);
  }

  double done_ = 1000;
  RecentSpeed speed_{done_};
};

TEST_F(RecentSpeedTest, FollowsAChangeOfLoad) {
  EXPECT_NEAR(work(100, 5), 2, 0.01);
  EXPECT_NEAR(work(60, 1), 10, 0.01);
}

TEST_F(RecentSpeedTest, IgnoresASuspension) {
  work(10, 1);
  speed_.tick(3600, done_);
  EXPECT_NEAR(work(2, 1), 10, 1);
}

TEST_F(RecentSpeedTest, AveragesSeveralSlowChunks) {
  work(5, 100);
  EXPECT_NEAR(work(1, 20), 0.1, 0.03);
}

}  // namespace
}  // namespace oasis
