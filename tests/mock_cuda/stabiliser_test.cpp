// The stabiliser and its optical flow: launches, waits, and the fallback to LibTorch's operators.
#include <string>

#include "dry_run.h"

namespace mock {
namespace {

using testing::HasSubstr;
using testing::Not;

using StabiliserDryRun = DryRun;

const std::string kStabilise =
    "oasis-infer in.mp4 out.mp4 --offline --overwrite --model oasis-student";

TEST_F(StabiliserDryRun, AddsFewLaunchesAndNoWait) {
  const Outcome with = run(kStabilise), without = run(kStabilise + " --no-stabilise");
  ASSERT_TRUE(succeeded(with));
  ASSERT_TRUE(succeeded(without));
  constexpr double frames = 8;  // all frames but the first
  constexpr double levels = 3;  // pyramid levels of the optical flow at 128x128
  EXPECT_EQ(with.launches("7kernels10stabiliser"), frames * 9);
  EXPECT_EQ(with.launches("7kernels14inverse_search"), frames * (5 * levels + 1));
  // The bound includes one clamp of each source frame, and one of the first output frame.
  EXPECT_LE(with.launches("") - without.launches(""), frames * (11 + 5 * levels) + 2);
  EXPECT_LE(with.total("synchronisations"), without.total("synchronisations"));
}

TEST_F(StabiliserDryRun, FallsBackToOperators) {
  const Outcome outcome = run_on("t4", kStabilise, "OASIS_SKIP_KERNEL_CHECK=0");
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, HasSubstr("optical_flow failed its self-check"));
  EXPECT_THAT(outcome.output, HasSubstr("stabiliser failed its self-check"));
  EXPECT_THAT(outcome.output, Not(HasSubstr("(error: ")));
  EXPECT_GT(outcome.launches("grid_sampler"), 0);
}

}  // namespace
}  // namespace mock
