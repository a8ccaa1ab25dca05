#pragma once

#include "../tiny_training.h"
#include "support/folder_test.h"
#include "train/extensions.h"

namespace oasis::train::testing {

inline at::Tensor toy_weight(std::int64_t rows, std::int64_t columns) {
  return at::linspace(-1, 2, rows * columns).view({rows, columns}).clone().requires_grad_();
}

/// A model whose latent is its only parameter.
struct ToyModel : TrainableModel {
  ToyModel() { trained_ = {{"toy.weight", toy_weight(3, 3)}}; }
  Output forward(const at::Tensor& /*lq*/, const at::Tensor& /*condition*/) override {
    return {trained_.front().second.clone(), {}};
  }
};

/// A loss with one parameter, "NAME.weight", and one value, "NAME".
class ToyCritic : public LossTerm {
 public:
  using Function = std::function<at::Tensor(const LossInputs&, const at::Tensor& weight)>;

  ToyCritic(std::string name, at::Tensor weight, Function loss)
      : name_(std::move(name)), weight_(std::move(weight)), loss_(std::move(loss)) {}
  std::vector<LossValue> forward(const LossInputs& in) const override {
    return {{name_, loss_(in, weight_)}};
  }
  nn::NamedTensors trained() const override { return {{name_ + ".weight", weight_}}; }

 private:
  std::string name_;
  at::Tensor weight_;
  Function loss_;
};

class ToyRun : public test::FolderTest {
 protected:
  using Overrides = std::vector<std::string>;

  static Extensions with_terms(const LossTerms& terms) {
    return {.model = [](c10::Device, c10::ScalarType) { return std::make_unique<ToyModel>(); },
            .losses = [terms](c10::Device) { return terms; },
            .samples = small_waves()};
  }

  Trainer open_run(const Extensions& extensions, const Overrides& overrides = {}) const {
    return Trainer(file_, overrides, "cpu", extensions);
  }

  const std::filesystem::path file_ =
      write_file("toy.yaml", "output: " + (folder_ / "run").string() + R"(
precision: fp32
train: {steps: 2}
batch: {global: 2}
loss: {pixel: off, lpips: off, warp: off}
optimizer: {lr: 0.01, warmup: 0, ema: 0.5}
)");
};

}  // namespace oasis::train::testing
