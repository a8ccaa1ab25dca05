// oasis-train with a critic that has buffers, which no built-in loss has. After each step, every
// rank writes its buffers to buffers-RANK.safetensors in the working directory, since checkpoints
// hold only those of rank 0.
#include <ATen/ATen.h>

#include <memory>
#include <string>
#include <vector>

#include "oasis/checkpoint/safetensors.h"
#include "oasis/cli/train.h"
#include "oasis/nn/named_tensors.h"
#include "oasis/train/loss_term.h"

namespace oasis::train {
namespace {

/// Two convolutions, between which the features are centred on their running mean. That mean
/// depends on the rank's samples, and affects the gradients of the next step.
class CentringCritic final : public LossTerm {
 public:
  // The weights are drawn on the CPU, since a GPU draws other numbers from the same seed.
  explicit CentringCritic(c10::Device device)
      : first_(at::randn({8, 3, 4, 4}).mul(0.15).to(device).requires_grad_()),
        last_(at::randn({1, 8, 3, 3}).mul(0.15).to(device).requires_grad_()),
        mean_(at::zeros({1, 8, 1, 1}, device)),
        passes_(at::zeros({}, at::TensorOptions(device).dtype(at::kLong))) {}

  std::vector<LossValue> forward(const LossInputs& inputs) const override {
    const at::Tensor real = features(inputs.hq, first_);
    mean_.lerp_(real.detach().mean({0, 2, 3}, /*keepdim=*/true), 0.5);
    passes_.add_(1);
    const at::Tensor fake = features(inputs.video.detach(), first_);
    const at::Tensor of_model = features(inputs.video, first_.detach());
    return {{"fooling", error(of_model, last_.detach(), 1), 0.1},
            {"critic", error(real, last_, 1) + error(fake, last_, 0), 1, /*auxiliary=*/true}};
  }

  nn::NamedTensors trained() const override {
    return {{"critic.first", first_}, {"critic.last", last_}};
  }
  nn::NamedTensors buffers() const override {
    return {{"critic.mean", mean_}, {"critic.passes", passes_}};
  }

 private:
  static at::Tensor features(const at::Tensor& video, const at::Tensor& weight) {
    return at::conv2d(video.transpose(1, 2).flatten(0, 1), weight, {}, /*stride=*/2);
  }

  at::Tensor error(const at::Tensor& hidden, const at::Tensor& weight, double label) const {
    return at::conv2d((hidden - mean_).tanh(), weight).sub(label).square().mean();
  }

  at::Tensor first_, last_, mean_, passes_;
};

}  // namespace
}  // namespace oasis::train

int main(int argc, char** argv) {
  std::shared_ptr<const oasis::train::LossTerm> critic;
  oasis::train::Extensions extensions;
  extensions.losses = [&critic](c10::Device device) {
    critic = std::make_shared<oasis::train::CentringCritic>(device);
    return oasis::train::LossTerms{critic};
  };
  extensions.on_step = [&critic](const oasis::train::StepInfo& info) {
    oasis::checkpoint::StateDict buffers;
    for (const auto& [name, buffer] : critic->buffers()) {
      buffers[name] = buffer.cpu().to(at::kFloat);
    }
    oasis::checkpoint::write_safetensors("buffers-" + std::to_string(info.rank) + ".safetensors",
                                         buffers);
  };
  return oasis::cli::train_main(argc, argv, extensions);
}
