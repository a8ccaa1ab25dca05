// Training through a rescaler: `loss.equivariance`, `train.decoded_frames` and `sharpen`.
#include "train/framewise_step.h"

#include <gmock/gmock.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <fstream>
#include <set>
#include <string>
#include <vector>

#include "../forked_programs.h"
#include "../tiny_training.h"
#include "train/run/training_log.h"

namespace oasis::train {
namespace {

std::vector<PhiloxCounter> draws_for(std::uint32_t samples) {
  std::vector<PhiloxCounter> draws(samples);
  for (std::uint32_t i = 0; i < samples; ++i) draws[i] = philox({i, 0, 0, 0}, {1, 2});
  return draws;
}

TEST(ChosenFrames, AreConsecutiveAndBeginAnywhere) {
  const at::Tensor video = at::arange(5.0).view({1, 1, 5, 1, 1}).expand({64, 3, 5, 2, 2});
  const at::Tensor chosen = choose_frames(video, 2, draws_for(64));
  ASSERT_EQ(chosen.sizes(), at::IntArrayRef({64, 3, 2, 2, 2}));
  EXPECT_TRUE(chosen.select(2, 1).equal(chosen.select(2, 0) + 1));
  std::set<int> first_frames;
  for (const at::Tensor& sample : chosen.unbind()) first_frames.insert(sample.min().item<int>());
  EXPECT_EQ(first_frames, std::set({0, 1, 2, 3}));
  EXPECT_TRUE(choose_frames(video, 0, {}).equal(video));
  EXPECT_TRUE(choose_frames(video, 6, {}).equal(video));
}

TEST(EquivarianceLoss, IsZeroForAConvolution) {
  torch::manual_seed(0);
  const at::Tensor lq = at::randn({16, 3, 9, 16, 20}), weight = at::randn({3, 3, 1, 5, 5});
  const auto restore = [&](const at::Tensor& frames) {
    return at::conv3d(frames, weight, {}, 1, at::IntArrayRef({0, 2, 2}));
  };
  EXPECT_LT(equivariance_loss(restore, lq, restore(lq), draws_for(16)).item<double>(), 1e-4);
}

TEST(EquivarianceLoss, SeesAMarkInEachTokenAtEveryOffset) {
  const auto restore = [](const at::Tensor& frames) {
    at::Tensor marked = frames.clone();
    marked.slice(3, 0, std::nullopt, 4).slice(4, 0, std::nullopt, 4).add_(1);
    return marked;
  };
  torch::manual_seed(0);
  const at::Tensor lq = at::randn({1, 3, 9, 16, 20});
  for (const PhiloxCounter& words : draws_for(64)) {
    // Each of the two results has a mark in one pixel of 16, and the marks never coincide.
    EXPECT_NEAR(equivariance_loss(restore, lq, restore(lq), {words}).item<double>(), 2.0 / 16,
                1e-6);
  }
}

#ifdef OASIS_WITH_MEDIA

class RescalerTraining : public testing::ForkingTest {
 protected:
  void SetUp() override {
    model::initialise_model_folder(folder_ / "start", testing::smallest_with_rescaler(), 1);
    testing::wake_last_layer(folder_ / "start", "dit.safetensors", "head.head");
    make_clip("clip.mkv", "-f lavfi -i testsrc2=size=64x64 -frames:v 9 -c:v ffv1");
    std::ofstream(folder_ / "run.yaml")
        << "output: unset\nstart: start\nhead_map: all_global\nprecision: fp32\nprojector: frozen\n"
           "train: {parts: all, steps: 1, validation_frames: 5}\nbatch: {global: 2, micro: 2}\n"
           "data: {train: clip.mkv, frames: 9, width: 64, height: 64, margin: 1, extra_frames: 0}\n"
           "degradation: bicubic\nloss: {latent: 0.1, lpips: off, warp: off}\n"
           "optimizer: {rate: 1.0e-2, warmup: 0, ema: off}\n";
  }

  /// `keys` are values of `--set`.
  int train(const std::string& out, const std::vector<std::string>& keys) {
    std::string command = "oasis-train --threads 1 --config run.yaml --resume --out " + out;
    for (const std::string& key : keys) command += " --set " + key;
    return shell_forked(command);
  }

  bool have_same_weights(const std::string& a, const std::string& b,
                         const std::string& part) const {
    const auto first = checkpoint::load_safetensors(folder_ / a / (part + ".safetensors"));
    const auto second = checkpoint::load_safetensors(folder_ / b / (part + ".safetensors"));
    return std::ranges::all_of(
        first, [&](const auto& item) { return item.second.equal(second.at(item.first)); });
  }

  /// The value in the last step of the run's log.
  double logged(const std::string& run, const std::string& name) const {
    return read_curves(folder_ / run).at(name).back().second;
  }
};

TEST_F(RescalerTraining, TrainsDitAndDecoderTogetherAndResumesExactly) {
  std::vector<std::string> keys = {"loss.equivariance=1", "train.decoded_frames=2",
                                   "sharpen.strength=1",  "train.clean_fraction=0.5",
                                   "optimizer.muon=1e-2", "train.steps=2"};
  ASSERT_EQ(train("parts", keys), 0) << said();
  keys.back() = "train.steps=4";
  ASSERT_EQ(train("parts", keys), 0) << said();
  ASSERT_EQ(train("whole", keys), 0) << said();
  for (const char* part : {"dit", "decoder"}) {
    EXPECT_TRUE(have_same_weights("parts/model", "whole/model", part)) << part;
    EXPECT_FALSE(have_same_weights("start", "whole/model", part)) << part;
  }
  EXPECT_TRUE(have_same_weights("start", "whole/model", "projector"));
}

TEST_F(RescalerTraining, AddsTheWeightedEquivarianceLossAndLowersIt) {
  ASSERT_EQ(train("plain", {}), 0) << said();
  EXPECT_FALSE(read_curves(folder_ / "plain").contains("loss/equivariance"));
  ASSERT_EQ(train("with", {"loss.equivariance=30"}), 0) << said();
  const double expected = logged("plain", "loss") + 30 * logged("with", "loss/equivariance");
  EXPECT_NEAR(logged("with", "loss"), expected, 1e-4 * expected);

  ASSERT_EQ(train("with", {"loss.equivariance=30", "train.steps=12"}), 0) << said();
  ASSERT_EQ(train("faint", {"loss.equivariance=1e-6", "train.steps=12"}), 0) << said();
  EXPECT_LT(logged("with", "loss/equivariance"), 0.7 * logged("faint", "loss/equivariance"));
}

TEST_F(RescalerTraining, CheckpointsBothPassesThroughLoraWeights) {
  std::vector<std::string> keys = {"loss.equivariance=1", "lora.rank=2", "train.steps=2"};
  ASSERT_EQ(train("kept", keys), 0) << said();
  keys.emplace_back("train.recompute=dit");
  ASSERT_EQ(train("checkpointed", keys), 0) << said();
  const double norm = logged("kept", "grad_norm");
  EXPECT_NEAR(logged("checkpointed", "grad_norm"), norm, 1e-4 * norm);
}

TEST_F(RescalerTraining, ComparesEachDecodedFrameWithItsOwnTarget) {
  // With an exact latent, a frame that is paired with another's target has a far larger loss.
  make_clip("blink.mkv",
            "-f lavfi -i \"color=black:size=64x64,geq='16+N*25':128:128\" -frames:v 9 "
            "-c:v ffv1");
  std::vector<std::string> keys = {"start=oasis-mini", "data.train=blink.mkv", "data.layout=files",
                                   "batch.global=8"};
  ASSERT_EQ(train("all", keys), 0) << said();
  keys.emplace_back("train.decoded_frames=1");
  ASSERT_EQ(train("one", keys), 0) << said();
  constexpr double frame_step = 2 * 25.0 / 219;
  EXPECT_LT(logged("one", "loss/pixel"), 0.1 * frame_step * frame_step);
  EXPECT_NE(logged("one", "loss/pixel"), logged("all", "loss/pixel"));
  EXPECT_EQ(logged("one", "loss/latent"), logged("all", "loss/latent"));
}

TEST_F(RescalerTraining, SharpensNeitherCleanSamplesNorValidationTargets) {
  make_clip("held.mkv", "-f lavfi -i smptebars=size=64x64 -frames:v 5 -c:v ffv1");
  ASSERT_EQ(train("plain", {"data.validation=held.mkv"}), 0) << said();
  ASSERT_EQ(train("sharp", {"data.validation=held.mkv", "sharpen.strength=2"}), 0) << said();
  EXPECT_NE(logged("sharp", "loss/pixel"), logged("plain", "loss/pixel"));
  EXPECT_EQ(logged("sharp", "validation/sharpness_bicubic"),
            logged("plain", "validation/sharpness_bicubic"));

  ASSERT_EQ(train("clean", {"train.clean_fraction=1"}), 0) << said();
  ASSERT_EQ(train("both", {"train.clean_fraction=1", "sharpen.strength=2"}), 0) << said();
  EXPECT_EQ(logged("both", "loss"), logged("clean", "loss"));
}

TEST_F(RescalerTraining, RefusesWhatItCannotDo) {
  using ::testing::HasSubstr;
  model::initialise_model_folder(folder_ / "light", testing::smallest_model(), 1);
  for (const std::string key : {"loss.equivariance", "train.decoded_frames"}) {
    EXPECT_EQ(train("out", {"start=light", "loss.latent=off", key + "=1"}), 2);
    EXPECT_THAT(said(), HasSubstr(key + " needs a rescaler"));
  }
  EXPECT_EQ(train("out", {"train.decoded_frames=1", "loss.warp=1", "loss.flow=dis"}), 2);
  EXPECT_THAT(said(), HasSubstr("loss.warp compares frames"));
  EXPECT_EQ(shell_forked("oasis-train --config mini-autoencoder.yaml --set loss.equivariance=1"),
            2);
  EXPECT_THAT(said(), HasSubstr("remove loss.equivariance"));
}

#endif

}  // namespace
}  // namespace oasis::train
