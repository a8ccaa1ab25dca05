#include <gmock/gmock.h>
#include <torch/types.h>
#include <torch/utils.h>

#include "oasis/core/error.h"
#include "small_run.h"
#include "support/error_of.h"
#include "support/folder_test.h"
#include "train/loop/training_loop.h"

namespace oasis::train {
namespace {

const c10::Device kCpu(c10::kCPU);

class Distilling : public test::FolderTest {
 protected:
  void SetUp() override {
    model::initialise_model_folder(folder_ / "teacher", testing::smallest_with_vae(), 3);
    model::initialise_model_folder(folder_ / "student", testing::smallest_model(), 4);
  }

  TrainConfig config(double share, const std::string& teacher = "teacher") const {
    TrainConfig config = testing::small_run(folder_, "run", 20);
    config.start = folder_ / "student";
    config.parts = TrainedParts::decoder;
    config.loss.pixel = PixelLoss::charbonnier;
    config.loss.gradient = 0.2;
    config.optimizer.rate.base = 5e-3;
    config.optimizer.ema_decay.reset();
    config.kind = testing::kind_with(
        folder_, {"start=" + config.start.string(), "head_map=all_global", "train.parts=decoder",
                  "loss.latent=off", "distil.teacher=" + (folder_ / teacher).string(),
                  "distil.share=" + std::to_string(share)});
    return config;
  }

  static StepPrediction predict(const TrainConfig& run, const data::TrainingSample& sample) {
    return run.kind->make_model(run, kCpu, {})
        .pass({sample.lq.unsqueeze(0), sample.hq.unsqueeze(0)});
  }

  /// Of the decoder of `folder` on a clip that is not trained on.
  static double loss_of(const std::filesystem::path& folder, TrainConfig run) {
    run.start = folder;
    const TrainingLoss loss(run.loss, kCpu, at::kFloat);
    return loss.forward(predict(run, testing::small_waves()->sample(1000))).first.item<double>();
  }
};

TEST_F(Distilling, TeachesTheTeachersLatentsAndFrames) {
  const model::ModelDescription about = testing::smallest_with_vae();
  const StepPrediction pass = predict(config(0.5), testing::WavesSource().sample(2));
  const at::Tensor &latent = pass.output.latent, &frames = pass.targets.back().frames;
  const at::Tensor hq = testing::WavesSource().sample(2).hq.unsqueeze(0);
  const model::WanVaeEncoder encoder(about.vae, at::TensorOptions().dtype(at::kFloat));
  checkpoint::load_strictly(
      encoder.parameters(),
      checkpoint::load_safetensors(folder_ / "teacher/vae_encoder.safetensors"), "");
  EXPECT_TRUE(at::allclose(latent, encoder.encode(hq), 1e-4, 1e-5));
  const model::WanVaeDecoder decoder(about.vae, at::TensorOptions().dtype(at::kFloat));
  checkpoint::load_strictly(decoder.parameters(),
                            checkpoint::load_safetensors(folder_ / "teacher/decoder.safetensors"),
                            "");
  EXPECT_TRUE(at::allclose(frames, decoder.decode(latent).clamp(-1, 1), 1e-4, 1e-4));
  EXPECT_FALSE(latent.requires_grad());
}

TEST_F(Distilling, TheShareWeighsTeacherAgainstGroundTruth) {
  const TrainingLoss terms(config(0).loss, kCpu, at::kFloat);
  const auto sample = testing::WavesSource().sample(2);
  const auto value = [&](double share, std::size_t parts) {
    const auto [total, each] = terms.forward(predict(config(share), sample));
    EXPECT_EQ(each.size(), parts);
    EXPECT_EQ(each.back().first, share > 0 ? "teacher_gradient" : "gradient");
    EXPECT_TRUE(total.requires_grad());
    return total.item<double>();
  };
  const double truth = value(0, 2);
  const double teacher = value(1, 2);
  EXPECT_GT(std::abs(truth - teacher), 1e-3);
  EXPECT_NEAR(value(0.25, 4), 0.75 * truth + 0.25 * teacher, 1e-5);
}

TEST_F(Distilling, TheLossFallsAndOnlyTheDecoderChanges) {
  for (const double share : {0.0, 1.0}) {
    const TrainConfig run = config(share);
    Trainer trainer = testing::cpu_trainer(run);
    trainer.run();
    EXPECT_FALSE(read_curves(run.output).contains("gain_db"));
    // A random teacher's frames are mostly noise to so small a student: the bound is modest.
    EXPECT_LT(loss_of(run.output / "model", run), 0.95 * loss_of(run.start, run)) << share;
    for (const char* part : {"projector", "dit", "decoder"}) {
      const std::string file = std::string(part) + ".safetensors";
      const auto before = checkpoint::load_safetensors(folder_ / ("student/" + file));
      const auto after = checkpoint::load_safetensors(run.output / "model" / file);
      bool same = before.size() == after.size();
      for (const auto& [name, tensor] : before) same = same && at::equal(tensor, after.at(name));
      EXPECT_EQ(same, std::string(part) != "decoder") << part;
    }
    EXPECT_NO_THROW(model::OasisModel::load(run.output / "model", {}));
    std::filesystem::remove_all(run.output);
  }
}

TEST_F(Distilling, RefusesATeacherOfOtherLatentsOrWithoutAWanDecoder) {
  model::ModelDescription other = testing::smallest_model();
  other.vae.latents_mean.assign(other.vae.z_dim, 1);
  other.vae.latents_std.assign(other.vae.z_dim, 1);
  model::initialise_model_folder(folder_ / "other", other, 3);
  const auto error_for = [](const TrainConfig& run) {
    return test::error_of([&] { run.kind->make_model(run, kCpu, {}); });
  };
  TrainConfig run = config(0.5);
  run.start = folder_ / "other";
  EXPECT_THAT(error_for(run), ::testing::HasSubstr("different latent space"));
  EXPECT_THAT(error_for(config(0.5, "student")), ::testing::HasSubstr("not a Wan decoder"));
}

}  // namespace
}  // namespace oasis::train
