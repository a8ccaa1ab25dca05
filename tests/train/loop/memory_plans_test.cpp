// Runs real training: every memory plan must give the same weights as a run without gradient
// checkpointing or offloading.
#include <gtest/gtest.h>
#include <torch/types.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "../small_run.h"
#include "flow/dis_flow.h"
#include "losses/warp_loss.h"
#include "model/bicubic_x4.h"
#include "support/folder_test.h"
#include "train/loop/training_loop.h"

namespace oasis::train {
namespace {

class MemoryPlans : public test::FolderTest {
 protected:
  void SetUp() override {
    model::initialise_model_folder(folder_ / "start", testing::smallest_with_vae(), 3);
    testing::wake_last_layer(folder_ / "start", "dit.safetensors", "head.head.");
  }

  TrainConfig plan(const std::string& output, Recompute recompute, Offload offload) const {
    TrainConfig config = testing::small_run(folder_, output, 2);
    config.loss = LossConfig();
    config.loss.flow = FlowKind::dis;
    config.optimizer.rate.base = 1e-3;
    config.optimizer.eps = 1e-5;  // otherwise Adam amplifies the rounding of tiny gradients
    config.optimizer.ema_decay = 0.3;
    config.recompute = recompute;
    config.offload = offload;
    return config;
  }

  /// Trains, and returns whether the run resumed from a checkpoint.
  static bool train(const TrainConfig& config) {
    Trainer trainer = testing::cpu_trainer(config, std::make_shared<testing::WavesSource>());
    const bool resumed = trainer.resume();
    trainer.run();
    return resumed;
  }

  at::Tensor weights(const std::string& folder, const std::string& part = "dit") const {
    std::vector<at::Tensor> all;
    for (const auto& item :
         checkpoint::load_safetensors(folder_ / folder / (part + ".safetensors"))) {
      all.push_back(item.second.flatten());
    }
    return at::cat(all);
  }

  /// Expects the weights of the plain run, with a tolerance relative to how far training moved
  /// them.
  void expect_like_plain(const std::string& output) const {
    for (const char* part : {"dit", "dit_ema"}) {
      const at::Tensor plain = weights("plain/model", part);
      const at::Tensor error = (weights(output + "/model", part) - plain).norm();
      EXPECT_LT((error / (plain - weights("start")).norm()).item<double>(), 1e-4)
          << output << ", " << part;
    }
  }
};

TEST_F(MemoryPlans, EachGivesThePlainWeightsAndResumesUnderAnother) {
  testing::write_lpips(folder_);
  const auto train_as = [this](const std::string& output, Recompute recompute, Offload offload,
                               std::int64_t steps) {
    TrainConfig config = plan(output, recompute, offload);
    config.steps = steps;
    config.loss.lpips = losses::LpipsNet::alex;
    config.loss.lpips_trunk = folder_ / "trunk.safetensors";
    config.loss.lpips_linear = folder_ / "linear.safetensors";
    return train(config);
  };
  train_as("plain", Recompute::off, Offload::off, 2);
  // Each plan runs step 1 of one run, and step 2 of a run that began with the opposite offloading.
  const std::vector<std::pair<Recompute, Recompute>> pairs = {{Recompute::off, Recompute::all},
                                                              {Recompute::dit, Recompute::dit},
                                                              {Recompute::all, Recompute::off}};
  for (const auto& [first, second] : pairs) {
    for (const bool offloads_first : {false, true}) {
      const std::string output = to_string(first) + (offloads_first ? "-host" : "-device");
      train_as(output, first, offloads_first ? Offload::on : Offload::off, 1);
      EXPECT_TRUE(train_as(output, second, offloads_first ? Offload::off : Offload::on, 2));
      expect_like_plain(output);
    }
  }
}

class ScaledBicubic : public TrainableModel {
 public:
  ScaledBicubic() { trained_ = {{"scale", scale_}}; }
  Output forward(const at::Tensor& lq, const at::Tensor& /*condition*/) override {
    return {{}, model::bicubic_x4(lq) * scale_};
  }

 private:
  at::Tensor scale_ = at::full({3, 1, 1, 1}, 0.5).requires_grad_();
};

class LearntOffset : public LossTerm {
 public:
  std::vector<LossValue> forward(const LossInputs& in) const override {
    return {{"offset", (in.video + offset_ - in.hq).square().mean()}};
  }
  nn::NamedTensors trained() const override { return {{"offset", offset_}}; }

 private:
  at::Tensor offset_ = at::ones({1}).requires_grad_();
};

TEST_F(MemoryPlans, OffloadingServesACustomModelAndLossTerm) {
  std::ofstream(folder_ / "own.yaml")
      << "output: unset\nprecision: fp32\ntrain: {steps: 3}\nbatch: {global: 1}\n"
         "loss: {pixel: off, lpips: off, warp: off}\noptimizer: {rate: 0.1, warmup: 0, ema: 0.3}\n";
  Extensions own;
  own.model = [](c10::Device, c10::ScalarType) { return std::make_unique<ScaledBicubic>(); };
  own.losses = [](c10::Device) { return LossTerms{std::make_shared<LearntOffset>()}; };
  own.samples = std::make_shared<testing::WavesSource>();
  const auto last_loss = [&](const std::string& offload) {
    const std::vector<std::string> settings = {"output=" + (folder_ / offload).string(),
                                               "train.offload=" + offload};
    return Trainer(folder_ / "own.yaml", settings, "cpu", own).run().last_loss;
  };
  const double offloaded = last_loss("on");
  EXPECT_LT(offloaded, 1.0) << "the initial offset of 1 alone would give that much";
  EXPECT_EQ(offloaded, last_loss("off"));
  EXPECT_TRUE(at::equal(weights("on/model", "weights_ema"), weights("off/model", "weights_ema")));
}

TEST_F(MemoryPlans, Bf16TrainingKeepsThePrecisionOfTheStartFolder) {
  TrainConfig config = plan("run", Recompute::off, Offload::on);
  config.precision = "bf16";
  config.steps = 1;
  config.loss.warp = 0;
  config.optimizer.rate.base = 0;
  train(config);
  const at::Tensor start = weights("start");
  ASSERT_FALSE(at::equal(start, start.to(at::kBFloat16).to(at::kFloat)));
  EXPECT_TRUE(at::equal(weights("run/model"), start));
  EXPECT_TRUE(at::equal(weights("run/model", "decoder"), weights("start", "decoder")));
}

TEST_F(MemoryPlans, TheLogHasTheGroundTruthsOwnWarpLossOutsideTheTotal) {
  TrainConfig config = plan("run", Recompute::off, Offload::off);
  config.steps = 1;
  train(config);
  const auto curves = read_curves(config.output);
  const auto logged = [&curves](const char* name) { return curves.at(name).front().second; };
  const at::Tensor hq = testing::WavesSource().sample(0).hq.unsqueeze(0);
  const auto flows = flow::DisFlow().estimate(hq.transpose(1, 2));
  const double own = losses::warp_loss(hq, flows.forward, flows.backward).item<double>();
  ASSERT_GT(own, 1e-2);
  EXPECT_NEAR(logged("loss/warp_truth"), own, 1e-5);
  EXPECT_NEAR(logged("loss"),
              logged("loss/latent") + logged("loss/pixel") + 0.1 * logged("loss/warp"), 1e-5);
}

}  // namespace
}  // namespace oasis::train
