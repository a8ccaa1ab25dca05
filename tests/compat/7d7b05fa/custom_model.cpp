// Trains a small adapter beside the frozen DiT, upscales with it, and scores it:
//
//   custom_model train --config examples/custom_model/train.yaml
//   custom_model infer samples/sample.mp4 out.mp4 --model runs/adapter
//   custom_model eval --model runs/adapter --dataset samples/test --output scores
//
// Each subcommand takes the options of the program of that name, such as oasis-train.
#include <ATen/ATen.h>
#include <oasis/cli/custom_model.h>
#include <oasis/cli/train.h>
#include <oasis/train/training_network.h>

#include <cmath>
#include <cstdint>
#include <iostream>
#include <memory>
#include <string>

namespace {

struct Settings {
  std::string base;
  std::int64_t width = 0;
};

// z_H = restore(z_L) + adapter(z_L). The adapter starts at zero, so step 0 is the base model.
class Adapted : public oasis::train::TrainableModel {
 public:
  Adapted(const Settings& settings, c10::Device device, c10::ScalarType precision)
      : network_(settings.base, {.device = device, .precision = precision}) {
    const std::int64_t channels = network_.dit->config().in_channels;
    const double fan_in = 27.0 * static_cast<double>(channels);
    down_ = (at::randn({settings.width, channels, 3, 3, 3}) / std::sqrt(fan_in)).to(device);
    up_ = at::zeros({channels, settings.width, 1, 1, 1}, device);
    trained_ = {{"adapter.down", down_.requires_grad_()}, {"adapter.up", up_.requires_grad_()}};
    frozen_ = network_.parameters();
  }

  Output forward(const at::Tensor& lq, const at::Tensor& /*condition*/) override {
    const at::Tensor z_l = network_.project(lq);
    const at::Tensor hidden = at::gelu(at::conv3d(z_l, down_, {}, 1, /*padding=*/1));
    const at::Tensor z_h = network_.restore(z_l) + at::conv3d(hidden, up_);
    return {.latent = z_h, .video = network_.decode(z_h, lq)};
  }

  // Gives loss.latent its target.
  Prediction predict_for_loss(const at::Tensor& lq, const at::Tensor& hq,
                              const at::Tensor& condition, bool with_latent) override {
    return {forward(lq, condition), with_latent ? network_.encode(hq) : at::Tensor()};
  }

  // Follows train.recompute. That saves memory if you also train the DiT.
  void apply_memory_savings(const MemorySavings& savings) override {
    network_.dit->set_recompute(savings.checkpoint_dit);
  }

 private:
  oasis::train::TrainingNetwork network_;
  at::Tensor down_, up_;
};

}  // namespace

int main(int argc, char** argv) {
  Settings settings;
  oasis::train::Extensions extensions;
  // In training this reads the configuration, and later the values that the result has stored.
  extensions.configure = [&settings](const oasis::train::CustomSettings& custom) {
    settings = {.base = custom.text("base"), .width = custom.integer("width")};
    return oasis::train::ExtensionNeeds{};
  };
  extensions.model = [&settings](c10::Device device, c10::ScalarType precision) {
    return std::make_unique<Adapted>(settings, device, precision);
  };

  const std::string command = argc > 1 ? argv[1] : "";
  if (command == "train") return oasis::cli::train_main(argc - 1, argv + 1, extensions);
  if (command == "infer") return oasis::cli::infer_main(argc - 1, argv + 1, extensions);
  if (command == "eval") return oasis::cli::eval_main(argc - 1, argv + 1, extensions);
  std::cerr << "usage: custom_model train|infer|eval [OPTIONS]\n";
  return 2;
}
