// The trainer's memory plans, and how often a step waits for the GPU.
#include <string>

#include "dry_run.h"

namespace mock {
namespace {

using testing::HasSubstr;

class TrainingMemory : public DryRun {
 protected:
  /// The paper's recipe, with all four losses, on a small model.
  std::string stage_1() const {
    convert("init --size nano --vae start");
    link_zero_weights();
    return "oasis-train --config \"$SOURCE/configs/stage1.yaml\" --set start=start "
           "--set output=run --set projector_init=keep --set data.train=in.mp4 --set data.frames=5 "
           "--set data.width=128 --set data.height=128 --set data.margin=1 --set batch.global=2" +
           kPlainData + kZeroLosses;
  }
};

TEST_F(TrainingMemory, AStepWaitsForTheGpuAtMostFourTimes) {
  const Outcome outcome =
      run(stage_1() + " --set train.recompute=all --set train.offload=on --set loss.dists=1" +
              " --set 'optimizer.groups=[{match: projector.*, from_step: 9}]'",
          "MOCK_CUDA_STEPS=2");
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, HasSubstr("optimizer state in host RAM"));
  ASSERT_EQ(outcome.after_warm_up("steps"), 1);
  EXPECT_LE(outcome.after_warm_up("synchronisations"), 4) << outcome.output;
  EXPECT_GT(outcome.after_warm_up("MB downloaded, pinned"), 1) << "the optimizer state";
}

// RAFT samples its correlations with a batch size of flows x positions, which exceeds the limit of
// cuDNN's grid sampler.
TEST_F(TrainingMemory, AStepWithRaftRunsOnLargeCrops) {
  make_clip("large.mp4", "-f lavfi -i testsrc2=s=512x384 -frames:v 17 -preset ultrafast");
  const std::string command =
      stage_1() + " --set data.train=large.mp4 --set data.frames=17 --set batch.global=1";
  for (const std::string crop : {" --set data.width=512 --set data.height=288 --set output=wide",
                                 " --set data.width=384 --set data.height=384"}) {
    const Outcome outcome = run(command + crop, "MOCK_CUDA_STEPS=1");
    ASSERT_TRUE(succeeded(outcome)) << crop;
    EXPECT_EQ(outcome.total("steps"), 1) << crop;
    EXPECT_GT(outcome.launches("grid_sampler_2d_kernel"), 0) << crop;
  }
}

TEST_F(TrainingMemory, ARunThatCannotFitStopsAndNamesASettingThatDoes) {
  const std::string command = stage_1() + " --set batch.global=64 --set batch.micro=64";
  const Outcome refused = run(command, "MOCK_CUDA_VRAM_MIB=1500");
  EXPECT_EQ(refused.status, 4);
  EXPECT_EQ(refused.total("launches"), 0);
  EXPECT_THAT(refused.output, HasSubstr("it would fit with --set batch.micro=1"));
}

TEST_F(TrainingMemory, AnEvaluationTakesTheTilesThatFitBetweenSteps) {
  ASSERT_EQ(shell("mkdir -p set/lq && ffmpeg -nostdin -v error -f lavfi -i color=size=320x180 "
                  "-frames:v 2 -c:v ffv1 -pix_fmt bgr0 set/lq/a.mkv"),
            0);
  const std::string command = kTrain + " --set train.steps=2 --set train.validate_every=1 " +
                              "--set 'evaluation={datasets: set, metrics: luma_pulse}'";
  const Outcome refused = run(command, "MOCK_CUDA_VRAM_MIB=850");
  EXPECT_EQ(refused.status, 4);
  EXPECT_THAT(refused.output, HasSubstr("the evaluation does not fit"));
  EXPECT_EQ(refused.total("launches"), 0);

  const Outcome outcome = run(command, "MOCK_CUDA_VRAM_MIB=1100");
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, testing::ContainsRegex("evaluation of set: [^\n]* tiles of .*"
                                                     "step 1: set: .*step 2: set: "));
}

TEST_F(TrainingMemory, OffloadedStateIsSavedAndResumedOnTheGpu) {
  ASSERT_TRUE(succeeded(run(kTrain + " --set train.steps=1 --set train.offload=on")));
  const Outcome resumed = run(kTrain + " --set train.steps=2 --resume auto");
  ASSERT_TRUE(succeeded(resumed));
  EXPECT_THAT(resumed.output, HasSubstr("optimizer state on the GPU"));
  EXPECT_EQ(resumed.total("steps"), 1) << resumed.output;
  EXPECT_THAT(resumed.output, testing::Not(HasSubstr("no bf16 instructions")));
}

TEST_F(TrainingMemory, Bf16OnAGpuWithoutItGetsAWarning) {
  const Outcome outcome =
      run_on("t4", kTrain + " --set train.steps=1 --set precision=bf16", "MOCK_CUDA_STEPS=1");
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, HasSubstr("this GPU has no bf16 instructions"));
}

using WideAttention = DryRun;

TEST_F(WideAttention, NeitherPassStoresAllLogits) {
  // The logits of 40,000 tokens would take 6.4 GB.
  const Outcome outcome =
      run("oasis-bench attention --grid 1 200 200 --heads 1 --head-dim 256 --backward --repeat 1 "
          "--dense-seconds 100000");
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_GT(outcome.launches("SoftMaxBackward"), 0);
  EXPECT_LT(outcome.peak("allocated GB, cuda:0"), 1) << outcome.output;
}

}  // namespace
}  // namespace mock
