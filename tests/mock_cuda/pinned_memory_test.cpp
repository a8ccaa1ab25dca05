// Hosts that limit pinned memory, as WSL 2 does: the programs continue with pageable memory.
#include <cstddef>
#include <string>

#include "dry_run.h"

namespace mock {
namespace {

class PinnedLimit : public DryRun {
 protected:
  /// Runs `command` with at most `gigabytes` of pinned memory, which must be too little for it.
  Outcome expect_fallback(const std::string& command, const std::string& gigabytes,
                          const std::string& variables = "") const {
    Outcome outcome = run(command, variables + " MOCK_CUDA_PINNED_GB=" + gigabytes);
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

TEST_F(PinnedLimit, ABatchOfSamplesExceedsHalfAGigabyte) {
  make_clip("large.mp4", "-f lavfi -i testsrc2=s=640x640 -frames:v 9 -preset ultrafast");
  // Each sample has 44 MB, and takes a block of 67 MB.
  const Outcome outcome = expect_fallback(
      kTrain +
          " --set data.train=large.mp4 --set data.width=640 --set data.height=640 "
          "--set data.frames=9 --set batch.global=9 --set batch.micro=9 --set degradation=bicubic "
          "--set train.steps=1",
      "0.5", "MOCK_CUDA_VRAM_MIB=141000");
  EXPECT_EQ(outcome.total("steps"), 1);
  EXPECT_GT(outcome.total("MB uploaded, pinned"), 0);
}

TEST_F(PinnedLimit, FlashVsrCachesExceedHalfAGigabyte) {
  link_large_model("flashvsr-plus-turbo");
  make_clip("long.mp4", "-f lavfi -i testsrc2=s=640x360 -frames:v 200 -preset ultrafast");
  const Outcome outcome = expect_fallback(
      "oasis-infer long.mp4 out.mkv --offline --model model --fit 160x90 --codec ffv1", "0.5",
      "MOCK_CUDA_VRAM_MIB=9000");
  EXPECT_THAT(outcome.output, testing::HasSubstr("caches in RAM"));
  EXPECT_EQ(outcome.total("frames"), 200);
}

TEST_F(PinnedLimit, OffloadedTrainingNeedsNone) {
  const std::string offloaded = kTrain + " --set train.steps=1 --set train.offload=on";
  EXPECT_EQ(expect_fallback(offloaded, "0").total("steps"), 1);
  expect_fallback(offloaded + " --set output=lora --set train.parts=dit --set lora.rank=4", "0");
  EXPECT_TRUE(exists("lora/model"));
}

TEST_F(PinnedLimit, InferenceNeedsNone) {
  EXPECT_EQ(expect_fallback(kUpscale, "0").total("frames"), 9);
}

}  // namespace
}  // namespace mock
