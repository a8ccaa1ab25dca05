#pragma once

#include <ATen/ATen.h>

#include <cmath>

#include "model/model_folder.h"
#include "support/files.h"
#include "train/loop/training_loop.h"

// The smallest model and samples that the real training loop accepts.
namespace oasis::train {

/// One number, whose model folder holds the current `label` in place of weights.
class LabelledModel : public TrainableModel {
 public:
  explicit LabelledModel(const std::size_t& label) : label_(label) {
    trained_ = {{"value", at::zeros({1}).requires_grad_()}};
  }

  Output forward(const at::Tensor& /*lq*/, const at::Tensor& /*condition*/) override {
    return {{}, trained_.front().second.expand({1, 3, 1, 2, 2})};
  }

  void save(const std::filesystem::path& folder, const checkpoint::StateDict& /*master*/,
            const checkpoint::StateDict& /*ema*/,
            const std::string& /*provenance*/) const override {
    test::write_file(folder / "label.safetensors", std::to_string(label_));
    model::ModelCard card;
    card.name = "labelled";
    card.origin = {};
    model::write_model_card(folder, card);
  }

 private:
  const std::size_t& label_;
};

/// One sample per step. From `first_broken_step` on, they give gradients that are not finite.
class BreakingSamples : public data::SampleSource {
 public:
  explicit BreakingSamples(std::uint64_t first_broken_step) : first_broken_(first_broken_step) {}

  data::TrainingSample sample(std::uint64_t uid) const override {
    const at::Tensor hq = at::full({3, 1, 2, 2}, uid + 1 < first_broken_ ? 1.0 : NAN);
    return {uid, hq, at::zeros({3, 1, 1, 1}), "", ""};
  }
  std::size_t epoch_size() const override { return 1; }

 private:
  std::uint64_t first_broken_;
};

}  // namespace oasis::train
