// Hosts that limit pinned memory, as WSL 2 does: the programs continue with pageable memory.
#include <cstddef>
#include <string>

#include "dry_run.h"

namespace mock {
namespace {

class PinnedLimit : public DryRun {
 protected:
  /// Runs `command` with at most `gigabytes` of pinned memory, which must be too little for it.
  Outcome expect_fallback(const std::string& command, const std::string& gigabytes) const {
    Outcome outcome = run(command, "MOCK_CUDA_PINNED_GB=" + gigabytes);
    EXPECT_TRUE(succeeded(outcome));
    EXPECT_GT(outcome.total("pinning refused"), 0);
    EXPECT_LE(outcome.peak("pinned GB"), std::stod(gigabytes));
    const std::string warning = "Using pageable memory";
    const std::size_t first = outcome.output.find(warning);
    EXPECT_NE(first, std::string::npos) << outcome.output;
    EXPECT_EQ(outcome.output.rfind(warning), first) << outcome.output;
    return outcome;
  }
};

TEST_F(PinnedLimit, TrainingPrefetchesMoreThanHalfAGigabyte) {
  ASSERT_EQ(shell("ffmpeg -v error -f lavfi -i testsrc2=s=640x640 -frames:v 9 -preset ultrafast "
                  "large.mp4"),
            0);
  // Each sample has 44 MB, and takes a block of 67 MB.
  const Outcome outcome = expect_fallback(
      kTrain +
          " --set data.train=large.mp4 --set data.width=640 --set data.height=640 "
          "--set data.frames=9 --set data.margin=1 --set data.extra_frames=0 --set data.ahead=10 "
          "--set degradation=bicubic --set batch.global=1 --set train.steps=10 "
          "--set train.save_every=10",
      "0.5");
  EXPECT_EQ(outcome.total("steps"), 10);
  EXPECT_GT(outcome.total("MB uploaded, pinned"), 0);
}

TEST_F(PinnedLimit, OffloadedTrainingNeedsNone) {
  const std::string offloaded = kTrain + " --set train.steps=1 --set train.offload=on";
  EXPECT_EQ(expect_fallback(offloaded, "0").total("steps"), 1);
  expect_fallback(offloaded + " --set output=lora --set train.parts=dit --set lora.rank=4", "0");
  EXPECT_TRUE(exists("lora/model"));
}

TEST_F(PinnedLimit, InferenceRoutingAndFlashVsrNeedNone) {
  EXPECT_EQ(expect_fallback(kUpscale, "0").total("frames"), 9);
  expect_fallback(kRoute, "0");
  expect_fallback(kRunFlashVsr, "0");
}

TEST_F(PinnedLimit, ALimitThatIsNotReachedChangesNothing) {
  const Outcome outcome = run(kUpscale, "MOCK_CUDA_PINNED_GB=0.5");
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, testing::Not(testing::HasSubstr("pageable memory")));
  EXPECT_GT(outcome.total("MB downloaded, pinned"), 0);
}

}  // namespace
}  // namespace mock
