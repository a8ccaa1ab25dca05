#pragma once

#include "../tiny_training.h"
#include "train/loop/train_step.h"

namespace oasis::train::testing {

/// A small OASIS with LoRA and intra-frame heads, which only custom losses train.
class SecondPass : public ::testing::Test {
 protected:
  using Loss = std::function<at::Tensor(const LossInputs&)>;

  void SetUp() override {
    config_.start = scratch_ / "start";
    model::initialise_model_folder(config_.start, smallest_model(), 3);
    wake_last_layer(config_.start, "dit.safetensors", "head.head.");
    config_.head_map = "all_intra";
    config_.lora = LoraOptions();
    config_.lora->rank = 4;
    config_.recompute = Recompute::off;
    config_.global_batch = 4;
    config_.micro_batch = 2;
    config_.data.threads = 1;
    config_.loss.latent = config_.loss.warp = 0;
    config_.loss.pixel = PixelLoss::off;
    config_.supplied.losses = true;
    config_.needs.frames = false;
    config_.optimizer.rate.base = 0.05;
    config_.optimizer.beta1 = 0;  // The first moment is then the last gradient.
    config_.optimizer.eps = 1;    // The update then does not amplify rounding errors.
  }

  /// Runs the DiT on its own output, with another timestep for each sample.
  static at::Tensor chained_loss(const LossInputs& in) {
    return (in.velocity(in.latent, at::tensor({200.0, 650.0})) - in.lq_latent).square().mean();
  }

  /// Returns the gradient of the second update, in which both LoRA factors have one.
  at::Tensor gradient(const Loss& loss, c10::Device device = c10::kCPU,
                      const std::shared_ptr<Comm>& comm = std::make_shared<Comm>()) const {
    const auto terms = [&](c10::Device) { return LossTerms{make_loss_term("own", 1, loss)}; };
    TrainStep training(config_, std::make_shared<WavesSource>(), device, comm, {.losses = terms});
    training.start_loader(0);
    const std::int64_t steps = 2 * (config_.optimizer.next_model_step(0) + 1);
    for (std::int64_t step = 0; step < steps; ++step) training.run(step, 0);
    std::vector<at::Tensor> all = {at::empty({0})};
    for (const auto& [name, tensor] : training.optimizer().gather("exp_avg")) {
      if (name.find(".ffn.") != std::string::npos) {
        EXPECT_GT(tensor.norm().item<double>(), 0) << name;
      }
      all.push_back(tensor.flatten());
    }
    return at::cat(all);
  }

  static double relative_error(const at::Tensor& actual, const at::Tensor& expected) {
    return ((actual - expected).norm() / expected.norm()).item<double>();
  }

  Scratch scratch_;
  TrainConfig config_;
};

}  // namespace oasis::train::testing
