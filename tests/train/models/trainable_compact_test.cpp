#include "trainable/trainable_compact.h"

#include <gtest/gtest.h>
#include <torch/types.h>

#include <set>

#include "../small_run.h"
#include "checkpoint/safetensors.h"
#include "model/realesrgan/convert.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "support/paths.h"
#include "train/loop/training_loop.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

class CompactTraining : public ::testing::Test {
 protected:
  TrainConfig config(const std::string& output, std::int64_t steps) const {
    TrainConfig config;
    config.output = scratch_ / output;
    config.kind = testing::kind_with(scratch_.path(), {"network={channels: 12, layers: 1}"});
    config.steps = steps;
    config.save_every = 5;
    config.global_batch = config.micro_batch = 2;
    config.data.threads = 1;
    config.loss.latent = config.loss.warp = 0;
    config.loss.pixel = PixelLoss::charbonnier;
    config.optimizer.rate.base = 1e-2;
    config.optimizer.ema_decay = 0.5;
    return config;
  }

  static void train(const TrainConfig& config, bool resume = false) {
    Trainer trainer = testing::cpu_trainer(config);
    EXPECT_EQ(resume && trainer.resume(), resume);
    trainer.run();
  }

  checkpoint::StateDict result(const std::string& output) const {
    return checkpoint::load_safetensors(scratch_ / output / "model/network.safetensors");
  }

  testing::Scratch scratch_;
};

TEST_F(CompactTraining, InBf16ConvolvesInFloat32UnlessTheCpuHasAmx) {
  const TrainableCompact network({}, {12, 1}, /*seed=*/0, at::kCPU, at::kBFloat16);
  EXPECT_EQ(network.trained().front().second.scalar_type(),
            has_matrix_units() ? at::kBFloat16 : at::kFloat);
}

TEST_F(CompactTraining, ANewNetworkRepeatsPixels) {
  TrainableCompact model({}, {.channels = 6, .layers = 2}, 1, c10::kCPU, at::kFloat);
  const at::Tensor lq = at::rand({2, 3, 2, 5, 6}) * 2 - 1;
  const at::Tensor expected = lq.repeat_interleave(4, 3).repeat_interleave(4, 4);
  EXPECT_LE((model.forward(lq).video - expected).abs().max().item<double>(), 1e-6);
}

TEST_F(CompactTraining, SeesAPublishedNetworkAsInferenceDoesAndSavesItWhole) {
  const fs::path start = scratch_ / "start";
  realesrgan::convert_realesrgan(
      fs::path(test::source_dir()) / "tests/model/realesrgan/small_compact.param", start);
  TrainableCompact model(start, {}, 1, c10::kCPU, at::kFloat);
  model.save(scratch_ / "saved", {model.trained().begin(), model.trained().end()}, {}, "a test");
  const at::Tensor lq = at::rand({2, 3, 2, 9, 11}) * 2 - 1;
  const at::Tensor video = model.forward(lq).video;
  EXPECT_TRUE(video.requires_grad());
  for (const fs::path& folder : {start, scratch_ / "saved"}) {
    const at::Tensor expected = model::load_clip_model(folder, {})->upscale(lq);
    EXPECT_LE((video - expected).abs().max().item<double>(), 1e-4) << folder;
  }
  const model::ModelCard card = model::ModelFolder(scratch_ / "saved").card;
  EXPECT_EQ(card.provenance, "a test");
  EXPECT_TRUE(card.origin.inherits_name);
}

TEST_F(CompactTraining, LearnsAndTheResultIsTheMovingAverage) {
  const TrainConfig run = config("run", 40);
  train(run);
  const auto curve = read_curves(run.output).at("loss");
  EXPECT_LT(curve.back().second, 0.7 * curve.front().second);
  const auto saved = CheckpointFolder(run.output).load_newest(Comm());
  ASSERT_TRUE(saved.has_value());
  const at::Tensor ema = saved->shards.front().at("ema");
  EXPECT_TRUE(
      result("run").at("body.0.weight").flatten().equal(ema.narrow(0, 0, std::int64_t{12} * 27)));
  EXPECT_FALSE(saved->shards.front().at("master").equal(ema));
  EXPECT_TRUE(model::ModelFolder(run.output / "model").card.trained);
  const auto model = model::load_clip_model(run.output / "model", {});
  EXPECT_EQ(model->upscale(at::zeros({1, 3, 1, 7, 5})).size(3), 28);
}

TEST_F(CompactTraining, GoesOnWithTheSameBits) {
  const auto with = [this](const std::string& output, std::int64_t steps, double adversarial) {
    TrainConfig run = config(output, steps);
    run.loss.adversarial = adversarial;
    run.loss.discriminator = 4;
    run.loss.shift = 3;
    return run;
  };
  for (const double adversarial : {0.0, 0.1}) {
    const std::string name = adversarial > 0 ? "adversarial-" : "plain-";
    train(with(name + "straight", 8, adversarial));
    train(with(name + "broken", 5, adversarial));
    train(with(name + "broken", 8, adversarial), /*resume=*/true);
    const auto straight = result(name + "straight");
    EXPECT_EQ(straight.size(), 8U);  // The result has no discriminator weights.
    for (const auto& [key, tensor] : result(name + "broken")) {
      EXPECT_TRUE(tensor.equal(straight.at(key))) << key;
    }
    EXPECT_THROW(train(with(name + "broken", 9, 0.1 - adversarial), /*resume=*/true), Error);
  }
  EXPECT_FALSE(result("plain-straight")
                   .at("body.0.weight")
                   .equal(result("adversarial-straight").at("body.0.weight")));
}

/// Returns the same clip for every sample.
class OneSample : public testing::WavesSource {
 public:
  data::TrainingSample sample(std::uint64_t uid) const override {
    data::TrainingSample same = WavesSource::sample(1);
    same.uid = uid;
    return same;
  }
};

TEST_F(CompactTraining, SeesASampleFromAnotherPlaceOnEachTime) {
  TrainConfig run = config("run", 6);
  run.global_batch = run.micro_batch = 1;
  run.optimizer.rate.base = 0;
  run.loss.adversarial = 0.1;
  run.loss.discriminator = 4;
  for (const std::int64_t shift : {0, 3}) {
    run.output = scratch_ / std::to_string(shift);
    run.loss.shift = shift;
    testing::cpu_trainer(run, std::make_shared<OneSample>()).run();
    std::set<double> values;
    const auto curve = read_curves(run.output).at("loss/adversarial");
    for (const auto& point : curve) values.insert(point.second);
    EXPECT_EQ(values.size() > 1, shift > 0);
  }
}

TEST_F(CompactTraining, RefusesAnotherNetwork) {
  const fs::path start = scratch_ / "large";
  realesrgan::convert_realesrgan(
      fs::path(test::source_dir()) / "tests/model/realesrgan/small_rrdb.param", start);
  EXPECT_THROW(TrainableCompact(start, {}, 1, c10::kCPU, at::kFloat), Error);
}

}  // namespace
}  // namespace oasis::train
