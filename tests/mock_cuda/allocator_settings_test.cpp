// The programs with a user's settings of LibTorch's allocator. LibTorch reads those when it is
// loaded, so the commands begin with `env`, which keeps them from being forked.
#include <string>

#include "dry_run.h"

namespace mock {
namespace {

using testing::HasSubstr;

class AllocatorSettings : public DryRun {
 protected:
  /// Runs `command` on an empty GPU of 24 GB, of which the user allows `mib`.
  Outcome run_within(int mib, const std::string& command) const {
    return run("env PYTORCH_ALLOC_CONF=per_process_memory_fraction:" +
                   std::to_string(mib / 24000.0) + " " + command,
               "MOCK_CUDA_VRAM_MIB=24000");
  }

  /// Returns a command that trains for two steps, and after each scores a clip of 1280x720.
  std::string scored_training() const {
    EXPECT_EQ(shell("mkdir -p set/lq"), 0);
    make_clip("set/lq/a.mkv", "-f lavfi -i color=size=320x180 -frames:v 2 -c:v ffv1 -pix_fmt bgr0");
    return kTrain + " --set train.steps=2 --set train.validate_every=1 " +
           "--set 'evaluation={datasets: set, metrics: luma_pulse}'";
  }
};

TEST_F(AllocatorSettings, ARunOutlivesItsEvaluationsWithCudaMallocAsync) {
  const Outcome outcome =
      run("env PYTORCH_CUDA_ALLOC_CONF=backend:cudaMallocAsync " + scored_training());
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, HasSubstr("step 2: set: "));
}

TEST_F(AllocatorSettings, UpscalingStaysWithinTheLimit) {
  make_noise("480x270", 33);
  const Outcome outcome = run_within(
      1000,
      "oasis-infer noise.y4m out.mkv --offline --model oasis-tiny --fit 320x180 --codec ffv1");
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_EQ(outcome.peak("out-of-memory errors"), 0);
  EXPECT_LT(outcome.peak("allocated GB, cuda:0"), 1.0);
}

// The limit is less than the 5% of the whole GPU that training would keep free without one.
TEST_F(AllocatorSettings, TrainingAndItsEvaluationsPlanWithinTheLimit) {
  const Outcome outcome = run_within(550, scored_training());
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, HasSubstr("of 0.5 GB of usable VRAM"));
  EXPECT_THAT(outcome.output,
              testing::ContainsRegex("evaluation of set: [^\n]* tiles of .*step 2: set: "));
}

}  // namespace
}  // namespace mock
