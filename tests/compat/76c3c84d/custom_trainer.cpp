// Resumes the run of a custom model with a critic that release 76c3c84d began.
//
//   custom_trainer CONFIG [KEY=VALUE...]
#include <ATen/TensorOperators.h>
#include <ATen/ops/full.h>
#include <oasis/train/trainer.h>

namespace release_76c3c84d {

using namespace oasis;

/// Nearest-neighbour upscaling with a trained gain for each channel.
class Gain : public train::TrainableModel {
 public:
  explicit Gain(double initial) : gain_(at::full({3, 1, 1, 1}, initial).requires_grad_()) {
    trained_.emplace_back("gain", gain_);
  }

  Output forward(const at::Tensor& lq, const at::Tensor& /*condition*/) override {
    return {.latent = {}, .video = gain_ * lq.repeat_interleave(4, 3).repeat_interleave(4, 4)};
  }

 private:
  at::Tensor gain_;
};

class Critic : public train::LossTerm {
 public:
  std::vector<train::LossValue> forward(const train::LossInputs& in) const override {
    const at::Tensor error = (in.video - in.hq).abs();
    std::vector<train::LossValue> values = {
        {.name = "critic", .value = (weight_ - error.detach()).square().mean(), .auxiliary = true}};
    if (in.updates_model) values.push_back({"judged", (weight_.detach() * error).mean()});
    return values;
  }
  nn::NamedTensors trained() const override { return {{"critic.weight", weight_}}; }

 private:
  at::Tensor weight_ = at::full({3, 1, 1, 1}, 1.0).requires_grad_();
};

}  // namespace release_76c3c84d

int main(int argc, char** argv) {
  using namespace release_76c3c84d;
  double gain = 1;
  train::Extensions extensions;
  extensions.configure = [&gain](const train::CustomSettings& settings) {
    gain = settings.number("gain");
    return train::ExtensionNeeds{.frames = true,
                                 .trained_parameters = settings.integer("parameters", 3),
                                 .frozen_bytes = 0,
                                 .activation_bytes = 0,
                                 .velocity_calls = 0};
  };
  extensions.model = [&gain](c10::Device, c10::ScalarType) { return std::make_unique<Gain>(gain); };
  extensions.losses = [](c10::Device) { return train::LossTerms{std::make_shared<Critic>()}; };
  train::Trainer trainer(argv[1], {argv + 2, argv + argc}, "cpu", extensions);
  trainer.resume();
  trainer.run();
}
