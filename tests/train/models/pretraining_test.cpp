// Pretraining of a base model by oasis-train: its autoencoder, its DiT and its decoder.
#include <gmock/gmock.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <string>

#include "../forked_programs.h"
#include "../tiny_training.h"
#include "model/bicubic_x4.h"
#include "train/kinds/run_kind.h"

namespace oasis::train {
namespace {

using ::testing::HasSubstr;

class PretrainingRun : public testing::ForkingTest {
 protected:
  void SetUp() override {
    model::initialise_model_folder(folder_ / "start", testing::smallest_with_rescaler(), 1);
    make_clip("clip.mkv", "-f lavfi -i testsrc2=size=64x64 -frames:v 9 -c:v ffv1");
  }

  int pretrain(const std::string& config, const std::string& options) {
    return shell_forked("oasis-train --threads 1 --config " + config +
                        " --set start=start --set data.train=clip.mkv --set data.width=64"
                        " --set data.height=64 --set batch.global=2 --set batch.micro=2"
                        " --set optimizer.warmup=1 --set precision=fp32 " +
                        options);
  }

  bool is_unchanged(const std::string& file) const {
    const auto before = checkpoint::load_safetensors(folder_ / "start" / file);
    const auto after = checkpoint::load_safetensors(folder_ / "out/model" / file);
    return std::ranges::all_of(
        before, [&](const auto& item) { return at::equal(item.second, after.at(item.first)); });
  }

  std::unique_ptr<TrainableModel> load_part(Pretraining part, const std::string& model) const {
    TrainConfig config;
    config.kind = pretraining_run(part);
    config.start = folder_ / model;
    return config.kind->make_model(config, at::kCPU, {}).model;
  }

  /// Returns the prediction of one part of a model folder for `hq_`, with fixed noise.
  TrainableModel::Prediction predict(Pretraining part, const std::string& model) const {
    const auto loaded = load_part(part, model);
    torch::manual_seed(1);
    return loaded->predict_for_loss({}, hq_, {}, true);
  }

  at::Tensor hq_ = testing::WavesSource().sample(0).hq.expand({3, -1, -1, -1, -1}) / 4;
};

TEST_F(PretrainingRun, TrainsBothHalvesOfTheAutoencoderAndNothingElse) {
  ASSERT_EQ(pretrain("mini-autoencoder.yaml", "--set output=out --set train.steps=4"), 0) << said();
  EXPECT_FALSE(is_unchanged("vae_encoder.safetensors"));
  EXPECT_FALSE(is_unchanged("decoder.safetensors"));
  EXPECT_TRUE(is_unchanged("dit.safetensors"));
  EXPECT_FALSE(model::projector_is_fit(folder_ / "out/model"));
  EXPECT_EQ(shell_forked("oasis-convert verify out/model"), 0) << said();

  // The master weights of a run in bf16 start from these values.
  const auto part = load_part(Pretraining::autoencoder, "start");
  const checkpoint::StateDict unrounded = part->unrounded();
  for (const auto& [name, tensor] : part->trained()) {
    ASSERT_TRUE(unrounded.contains(name) && tensor.equal(unrounded.at(name).to(tensor))) << name;
  }
}

TEST_F(PretrainingRun, TrainsTheDecoderAloneOnNoisyLatents) {
  ASSERT_EQ(pretrain("mini-decoder.yaml", "--set output=out --set train.steps=4"), 0) << said();
  EXPECT_FALSE(is_unchanged("decoder.safetensors"));
  EXPECT_TRUE(is_unchanged("vae_encoder.safetensors"));
  EXPECT_TRUE(is_unchanged("dit.safetensors"));

  const auto output = predict(Pretraining::decoder, "start").output;
  const auto network = model::Network::load(folder_ / "start");
  EXPECT_TRUE(at::allclose(output.video, network.decoder->decode(output.latent, {}, {}), 0, 1e-4));
  const at::Tensor noise = output.latent - network.about.decoder->untrained_latent(hq_);
  EXPECT_NEAR(noise.std().item<double>(), 0.25, 0.02);
}

TEST_F(PretrainingRun, FlowMatchingPredictsNoiseMinusLatentAtATimePerSample) {
  testing::wake_last_layer(folder_ / "start", "dit.safetensors", "head.head");
  const auto [output, target] = predict(Pretraining::dit, "start");
  EXPECT_FALSE(output.video.defined());

  const auto network = model::Network::load(folder_ / "start");
  const at::Tensor latent = network.about.decoder->untrained_latent(hq_);
  torch::manual_seed(1);
  const at::Tensor noise = at::randn(latent.sizes()), sigmas = at::randn({3}).sigmoid();
  EXPECT_TRUE(at::allclose(target, noise - latent, 0, 1e-4));
  for (std::int64_t i = 0; i < 3; ++i) {
    const auto sigma = sigmas[i].item<double>();
    const at::Tensor noisy = ((1 - sigma) * latent[i] + sigma * noise[i]).unsqueeze(0);
    EXPECT_TRUE(at::allclose(
        output.latent[i], network.dit->forward(noisy, 1000 * sigma, network.prompt)[0], 0, 1e-3));
  }
}

TEST_F(PretrainingRun, FlowMatchingLowersItsLossAndResumesExactly) {
  make_clip("white.mkv", "-f lavfi -i color=white:size=64x64 -frames:v 9 -c:v ffv1");
  hq_ = at::ones_like(hq_);
  const std::string schedule =
      " --set data.train=white.mkv --set optimizer.schedule=constant --set train.steps=";
  ASSERT_EQ(pretrain("mini-pretrain.yaml", "--set output=out" + schedule + "30"), 0) << said();
  EXPECT_TRUE(is_unchanged("vae_encoder.safetensors"));
  EXPECT_TRUE(is_unchanged("decoder.safetensors"));
  const auto loss = [this](const std::string& model) {
    const auto [output, target] = predict(Pretraining::dit, model);
    return (output.latent - target).square().mean().item<double>();
  };
  EXPECT_LT(loss("out/model"), loss("start"));

  ASSERT_EQ(pretrain("mini-pretrain.yaml", "--set output=parts" + schedule + "11"), 0) << said();
  ASSERT_EQ(pretrain("mini-pretrain.yaml", "--resume --set output=parts" + schedule + "30"), 0);
  EXPECT_TRUE(read_file("parts/model/dit.safetensors") == read_file("out/model/dit.safetensors"));
}

TEST_F(PretrainingRun, RefusesWhatItCannotDo) {
  EXPECT_EQ(pretrain("mini-pretrain.yaml", "--set loss.pixel=mse"), 2);
  EXPECT_THAT(said(), HasSubstr("decodes no frames"));
  EXPECT_EQ(pretrain("mini-pretrain.yaml", "--set data.validation=clip.mkv"), 2);
  EXPECT_THAT(said(), HasSubstr("remove data.validation"));
  EXPECT_EQ(
      pretrain("mini-autoencoder.yaml", "--set train.steps=1 --set loss.latent_target=projector"),
      2);
  EXPECT_THAT(said(), HasSubstr("remove loss.latent_target"));
  EXPECT_EQ(pretrain("mini-autoencoder.yaml", "--set optimizer.muon=1e-3"), 2);
  EXPECT_THAT(said(), HasSubstr("only for pretrain: dit"));
  EXPECT_EQ(pretrain("mini-decoder.yaml", "--set loss.latent=1 --set train.steps=1"), 2);
  EXPECT_THAT(said(), HasSubstr("set loss.latent to off"));
  model::initialise_model_folder(folder_ / "wan", testing::smallest_with_vae(), 1);
  EXPECT_EQ(pretrain("mini-autoencoder.yaml", "--set start=wan"), 2);
  EXPECT_THAT(said(), HasSubstr("cannot train a wan_vae decoder"));
}

TEST_F(PretrainingRun, TheNoiseAndMuonEachChangeTheDecoder) {
  const auto trained_with = [this](const std::string& key) {
    EXPECT_EQ(pretrain("mini-decoder.yaml", "--out out --set train.steps=4 --set " + key), 0)
        << said();
    std::string weights = read_file("out/model/decoder.safetensors");
    std::filesystem::remove_all(folder_ / "out");
    return weights;
  };
  const std::string usual = trained_with("seed=0");
  EXPECT_TRUE(trained_with("latent_noise=0.25") == usual);
  EXPECT_FALSE(trained_with("latent_noise=0.1") == usual);
  EXPECT_FALSE(trained_with("optimizer.muon=3e-3") == usual);
  EXPECT_EQ(pretrain("mini-pretrain.yaml", "--set latent_noise=0.1"), 2);
}

}  // namespace
}  // namespace oasis::train
