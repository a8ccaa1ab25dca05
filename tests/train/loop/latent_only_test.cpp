// A step whose losses read no frames does not run the decoder.
#include <gmock/gmock.h>

#include <vector>

#include "../small_run.h"
#include "model/bicubic_x4.h"
#include "support/files.h"
#include "support/folder_test.h"
#include "train/loop/training_loop.h"
#include "train/memory_plan.h"

namespace oasis::train {
namespace {

/// From `first` to before `end`, bicubic upscaling is exact, so any model's gain collapses.
class CollapsingWaves : public testing::WavesSource {
 public:
  CollapsingWaves(std::uint64_t first, std::uint64_t end)
      : WavesSource(testing::kSmallSide), first_(first), end_(end) {}
  data::TrainingSample sample(std::uint64_t uid) const override {
    data::TrainingSample pair = WavesSource::sample(uid);
    if (uid >= first_ && uid < end_) pair.hq = model::bicubic_x4(pair.lq.unsqueeze(0))[0];
    return pair;
  }

 private:
  std::uint64_t first_, end_;
};

class LatentOnly : public test::FolderTest {
 protected:
  void SetUp() override {
    model::initialise_model_folder(folder_ / "start", testing::smallest_with_vae(), 3);
  }

  TrainConfig config(const std::string& output, std::int64_t steps) const {
    TrainConfig run = testing::small_run(folder_, output, steps);
    run.keep_last = 100;
    run.loss.latent = 1;
    run.loss.pixel = PixelLoss::off;
    run.optimizer.rate.base = 1e-3;
    return run;
  }

  static void train(const TrainConfig& run, const Extensions& extensions = {},
                    const CollapsingWaves& waves = {0, 0}) {
    Trainer trainer(run, std::make_shared<CollapsingWaves>(waves), c10::Device(c10::kCPU),
                    std::make_shared<Comm>(), {}, extensions);
    trainer.resume();
    trainer.run();
  }

  /// Adds a loss that reads the frames and weighs nothing, so that the decoder runs.
  static Extensions with_decoder() {
    const auto mean = [](const LossInputs& in) { return in.video.detach().mean(); };
    return {.losses = [mean](c10::Device) { return LossTerms{make_loss_term("mean", 0, mean)}; }};
  }

  Curve gains(const std::string& output) const { return read_curves(folder_ / output)["gain_db"]; }
};

TEST_F(LatentOnly, ThePassMakesNoFrames) {
  const TrainConfig run = config("run", 1);
  const auto model = run.kind->make_model(run, c10::kCPU, {});
  const data::TrainingSample pair = testing::WavesSource().sample(0);
  const StepPrediction step = model.pass({pair.lq.unsqueeze(0), pair.hq.unsqueeze(0)});
  EXPECT_FALSE(step.output.video.defined());
  EXPECT_TRUE(step.output.latent.requires_grad());
  EXPECT_EQ(step.output.latent.sizes(), step.target_latent.sizes());
}

TEST_F(LatentOnly, TheWeightsAndTheGainAreThoseOfARunThatDecodes) {
  train(config("latent", 3));
  train(config("decoded", 3), with_decoder());
  for (const std::string file : {"/model/dit.safetensors", "/model/projector.safetensors"}) {
    EXPECT_TRUE(test::read_file(folder_ / ("latent" + file)) ==
                test::read_file(folder_ / ("decoded" + file)))
        << file;
  }
  EXPECT_NEAR(gains("latent").at(2).second, gains("decoded").at(2).second, 1e-3);
}

TEST_F(LatentOnly, TheGainIsMeasuredAfterAStartOrCheckpointAndInEvery25thStep) {
  TrainConfig run = config("run", 50);
  run.save_every = 30;
  train(run);
  run.steps = 62;
  run.save_every = 100;
  train(run);
  std::vector<std::int64_t> expected = {25, 50}, steps;
  for (const std::int64_t checkpoint : {0, 30, 50}) {
    for (std::int64_t i = 1; i <= 10; ++i) expected.push_back(checkpoint + i);
  }
  for (const auto& point : gains("run")) steps.push_back(point.first);
  EXPECT_THAT(steps, ::testing::UnorderedElementsAreArray(expected));
}

TEST_F(LatentOnly, ACallbackDoesNotTurnTheDecoderOn) {
  std::vector<bool> has_gain;
  train(config("run", 11),
        {.on_step = [&](StepInfo& info) { has_gain.push_back(info.values.contains("gain_db")); }});
  EXPECT_TRUE(has_gain.front());  // The health check measures the first ten steps.
  EXPECT_FALSE(has_gain.back());
}

TEST_F(LatentOnly, ACollapsedCheckpointIsNeverApproved) {
  TrainConfig run = config("run", 59);
  run.save_every = 15;
  run.stop_after_skipped = 2;  // fewer steps than it takes for the median gain to fall
  // The run collapses where no gain is measured, and recovers before the third checkpoint.
  train(run, {}, {27, 40});
  const auto is_proved = [&run](std::int64_t step) {
    return std::filesystem::exists(run.output / "checkpoints" / checkpoint_name(step) / "proved");
  };
  EXPECT_TRUE(is_proved(15));
  EXPECT_FALSE(is_proved(30));
}

TEST(LatentOnlyPlan, KeepsNothingOfTheDecoderButLeavesRoomToValidate) {
  const model::ModelDescription about = model::wan_1_3b_description();
  TrainConfig config;
  config.precision = "bf16";
  config.recompute = Recompute::dit;
  const MemoryPlan full = plan_memory(about, config, 1);
  config.loss.pixel = PixelLoss::off;
  config.loss.warp = 0;
  const MemoryPlan latent = plan_memory(about, config, 1);
  EXPECT_EQ(latent.decoder, 0);
  EXPECT_LT(latent.peak(), full.peak() - full.decoder / 2);
  config.data.validation = "clips";
  config.validation_frames = 201;
  EXPECT_GT(plan_memory(about, config, 1).peak(), latent.peak());
  config.supplied.losses = true;
  EXPECT_EQ(plan_memory(about, config, 1).decoder, full.decoder) << "a custom loss gets frames";
}

}  // namespace
}  // namespace oasis::train
