// Compares memory plans with allocations for the large models, at real widths but with few blocks.
#include <regex>
#include <string>

#include "dry_run.h"

namespace mock {
namespace {

using testing::HasSubstr;

class RealWidths : public DryRun {
 protected:
  static constexpr double kMostExcess = 1.05;

  /// Makes the folder `model`, and a video of noise.
  void prepare(const std::string& architecture, const std::string& size, int frames) const {
    link_large_model(architecture);
    make_noise(size, frames);
  }

  Outcome upscale(int vram_mib, const std::string& options = "",
                  const std::string& variables = "") const {
    return run(
        "oasis-infer noise.y4m out.mkv --offline --overwrite --model model --fit 160x90 "
        "--codec ffv1 " +
            options,
        variables + " MOCK_CUDA_VRAM_MIB=" + std::to_string(vram_mib));
  }

  /// `plan` is a regex that captures the planned GB from the output. Without a match, returns 0.
  static double planned_gb(const char* plan, const Outcome& outcome) {
    std::smatch found;
    return std::regex_search(outcome.output, found, std::regex(plan)) ? std::stod(found[1]) : 0;
  }

  /// Expects that the peak allocation is neither above the plan nor far below it.
  static void expect_within(const char* plan, const Outcome& outcome, double least = 0.75) {
    ASSERT_TRUE(succeeded(outcome));
    EXPECT_EQ(outcome.peak("out-of-memory errors"), 0);
    EXPECT_LT(outcome.peak("largest convolution tensor, 2^31 elements"), 1) << outcome.output;
    const double planned = planned_gb(plan, outcome),
                 allocated = outcome.peak("allocated GB, cuda:0");
    ASSERT_GT(planned, 0) << outcome.output;
    EXPECT_LE(allocated, kMostExcess * planned) << outcome.output;
    EXPECT_GE(allocated, least * planned) << outcome.output;
  }
};

constexpr const char* kInferencePlan = R"(; VRAM ([\d.]+) GB)";
constexpr const char* kTrainingPlan = R"(; about ([\d.]+) )";

TEST_F(RealWidths, WanStaysWithinItsPlan) {
  prepare("wan-1.3b", "320x180", 58);
  // The smaller GPU has 8 GB, minus the weights of the 28 blocks that this model lacks.
  const Outcome whole = upscale(24000), tiled = upscale(8192 - 2500);
  expect_within(kInferencePlan, whole);
  EXPECT_THAT(whole.output, HasSubstr("at a time, untiled"));
  expect_within(kInferencePlan, tiled);
  EXPECT_THAT(tiled.output, HasSubstr("33 frames at a time, the DiT untiled, the decoder in"));
}

TEST_F(RealWidths, WanStaysWithinItsPlanWithoutTheCustomKernels) {
  prepare("wan-1.3b", "320x180", 9);
  expect_within(kInferencePlan, upscale(24000, "", "OASIS_CUSTOM_KERNELS=off"));
}

TEST_F(RealWidths, NoTensorExceedsWhatCudnnCanIndex) {
  prepare("wan-1.3b", "720x408", 5);
  const Outcome outcome = upscale(141000, "--tile 2880x1632");
  expect_within(kInferencePlan, outcome);
  EXPECT_THAT(outcome.output, HasSubstr("over 2^31 elements"));
}

TEST_F(RealWidths, FlashVsrStaysWithinItsPlan) {
  prepare("flashvsr-plus-turbo", "320x180", 78);
  const Outcome streamed = upscale(24000);
  expect_within(kInferencePlan, streamed);
  EXPECT_THAT(streamed.output, HasSubstr("streaming, untiled"));
  expect_within(kInferencePlan, upscale(3800));
}

TEST_F(RealWidths, TrainingStaysWithinItsPlan) {
  prepare("wan-1.3b", "640x320", 17);
  link_zero_weights();
  const std::string train =
      "oasis-train --config stage1.yaml --set start=model --set projector_init=keep "
      "--set head_map=all_window --set data.train=noise.y4m --set batch.global=2" +
      kPlainData + kZeroLosses;
  for (const char* plan : {" --set train.recompute=all --set train.offload=on",
                           " --set train.recompute=off --set train.offload=off"}) {
    expect_within(kTrainingPlan, run(train + plan, "MOCK_CUDA_STEPS=2 MOCK_CUDA_VRAM_MIB=141000"));
  }
}

// The first GPU is an RTX 4090, less the weights and gradients of the 28 missing blocks.
TEST_F(RealWidths, TrainingWithDistsStaysWithinItsPlan) {
  prepare("wan-1.3b", "640x320", 17);
  link_zero_weights();
  const std::string train =
      "oasis-train --config stage1.yaml --set start=model --set projector_init=keep "
      "--set head_map=all_window --set data.train=noise.y4m --set batch.global=2 "
      "--set loss.dists=1" +
      kPlainData + kZeroLosses;
  expect_within(kTrainingPlan,
                run(train, "MOCK_CUDA_STEPS=2 MOCK_CUDA_VRAM_MIB=" + std::to_string(24564 - 7500)),
                /*least=*/0.65);
  expect_within(kTrainingPlan, run(train + " --set train.recompute=off --set train.offload=off",
                                   "MOCK_CUDA_STEPS=2 MOCK_CUDA_VRAM_MIB=141000"));
}

const std::string kTrainOnLatents =
    "oasis-train --config fast-stage1.yaml --set start=model --set projector_init=keep "
    "--set data.train=noise.y4m --set batch.global=1 --set train.recompute=off" +
    kPlainData;

// With fewer blocks, the plan would be that of decoding a sample for gain_db, which these steps
// omit. LoRA copies the activations of heads that are not sorted by pattern.
TEST_F(RealWidths, LoraWithUnsortedHeadsStaysWithinItsPlan) {
  link_large_model("wan-1.3b", 10);
  make_noise("640x320", 17);
  write_mixed_heads(10);
  const Outcome outcome =
      run(kTrainOnLatents + " --set head_map=model/head_map.yaml --set lora.rank=32",
          "MOCK_CUDA_STEPS=2");
  // The plan adds a fifth to the activations for fragmentation, so it must cover reserved VRAM too.
  expect_within(kTrainingPlan, outcome, /*least=*/0.7);
  EXPECT_LE(outcome.peak("reserved GB, cuda:0"), planned_gb(kTrainingPlan, outcome));
}

TEST_F(RealWidths, LoraSavesTheMatmulsOfTheWeightGradients) {
  prepare("wan-1.3b", "640x320", 17);
  const std::string train = kTrainOnLatents + " --set head_map=all_window";
  const std::string variables = "MOCK_CUDA_STEPS=2 MOCK_CUDA_VRAM_MIB=24000";
  const Outcome full = run(train + " --set output=full", variables);
  const Outcome lora = run(train + " --set output=lora --set lora.rank=32", variables);
  ASSERT_TRUE(succeeded(full));
  ASSERT_TRUE(succeeded(lora));
  EXPECT_LT(lora.peak("allocated GB, cuda:0"), full.peak("allocated GB, cuda:0"));
  EXPECT_GT(lora.after_warm_up("GFLOP of matmuls"), 0.6 * full.after_warm_up("GFLOP of matmuls"));
  EXPECT_LT(lora.after_warm_up("GFLOP of matmuls"), 0.75 * full.after_warm_up("GFLOP of matmuls"));
}

TEST_F(RealWidths, WeightsThatDoNotFitAreRefusedBeforeTheyAreLoaded) {
  prepare("wan-1.3b", "320x180", 5);
  for (const std::string command : {"oasis-infer noise.y4m out.mkv --offline --model model",
                                    "oasis-route --model model --videos in.mp4 --frames 5 "
                                    "--crop 128x128 --out routed"}) {
    const std::string taken = "MOCK_CUDA_TAKEN_MIB=500 MOCK_CUDA_VRAM_MIB=";
    const Outcome wide = run(command + " --precision fp32", taken + "900");
    EXPECT_EQ(wide.status, 4);
    EXPECT_THAT(wide.output, testing::ContainsRegex(
                                 "weights alone need 475 MB in fp32, but only 4[0-9]+ MB of VRAM "
                                 "are free: use --precision bf16, which needs 237 MB"));
    EXPECT_LT(wide.peak("allocated GB, cuda:0"), 0.01);
    const Outcome narrow = run(command, taken + "700");
    EXPECT_EQ(narrow.status, 4);
    EXPECT_THAT(narrow.output, HasSubstr("use --device cpu --precision bf16"));
  }
}

// The GPUs have 12 and 24 GB, minus what the 28 blocks that this model lacks would take.
TEST_F(RealWidths, AConvertedUpscalerRunsAndAdaptsWithinItsPlans) {
  prepare("wan-1.3b", "320x180", 33);
  ASSERT_EQ(shell("mv model base && \"$SOURCE/tests/mock_cuda/published_files\" base"), 0);
  convert(
      "wan --dit base/dit.safetensors --vae base/vae.index.json "
      "--prompt base/empty_prompt.safetensors --trained --encode-lq bilinear "
      "--timestep 556 --sigma 0.5555556 model");
  link_zero_weights();
  make_clip("hq.y4m", "-i noise.y4m -vf scale=640:320 -frames:v 17");
  expect_within(kInferencePlan, upscale(12288 - 2500));
  // On a smaller GPU, it is the encoder that limits the DiT's tiles.
  expect_within(kInferencePlan, upscale(4500));
  expect_within(
      kTrainingPlan,
      run("oasis-train --config adapt.yaml --set start=model --set projector_init_samples=1 "
          "--set data.train=hq.y4m --set batch.global=1" +
              kPlainData + kZeroLosses,
          "MOCK_CUDA_STEPS=2 MOCK_CUDA_VRAM_MIB=" + std::to_string(24564 - 7000)),
      /*least=*/0.65);
}

TEST_F(RealWidths, RoutingByOutputAndItsValidationFitIn24Gb) {
  prepare("wan-1.3b", "640x320", 17);
  const Outcome outcome =
      run("oasis-route --model model --videos noise.y4m --out routed --score output --validate",
          "MOCK_CUDA_VRAM_MIB=" + std::to_string(24564 - 2500));  // less the other 28 layers
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_EQ(outcome.peak("out-of-memory errors"), 0);
  EXPECT_GT(outcome.launches("window_"), 0);
  EXPECT_EQ(outcome.launches("routing_cells"), 0);
  EXPECT_THAT(outcome.output, HasSubstr("validation"));
}

}  // namespace
}  // namespace mock
