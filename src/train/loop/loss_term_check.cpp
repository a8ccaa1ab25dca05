#include "train/loop/loss_term_check.h"

#include "oasis/core/log.h"
#include "train/loop/unregistered_tensors.h"

namespace oasis::train {

void LossTermCheck::add(const std::vector<LossValue>& values, const TrainableModel::Output& output,
                        const TrainableModel& model, const nn::NamedTensors& trained) {
  if (values.empty()) return;
  std::set<const void*> learning, of_model;
  for (const auto& item : trained) learning.insert(item.second.unsafeGetTensorImpl());
  for (const auto& item : model.frozen()) of_model.insert(item.second.unsafeGetTensorImpl());
  for (const at::Tensor& leaf : graph_leaves({output.latent, output.video})) {
    of_model.insert(leaf.unsafeGetTensorImpl());
  }
  for (const LossValue& value : values) {
    if (value.weight == 0) continue;
    Value& found = values_[value.name];
    found.is_fine = found.is_fine || value.auxiliary;
    for (const at::Tensor& leaf : graph_leaves({value.value})) {
      const void* address = leaf.unsafeGetTensorImpl();
      if (learning.contains(address)) {
        found.is_fine = true;
      } else if (!of_model.contains(address) && seen_.insert(address).second) {
        found.untrained.emplace_back(leaf.getIntrusivePtr());
      }
    }
  }
}

void LossTermCheck::warn() const {
  for (const auto& [name, value] : values_) {
    if (!value.is_fine) {
      log::warn(
          "loss term '{}' has a weight, but no gradient in the model's first update. Unless it "
          "starts later, it trains nothing: look for a detach() or NoGradGuard. To only log it, "
          "set its weight to 0",
          name);
    }
    std::vector<at::Tensor> weights;
    for (const WeakTensor& leaf : value.untrained) {
      if (!leaf.expired()) weights.emplace_back(leaf.lock());
    }
    if (weights.empty()) continue;
    log::warn(
        "loss term '{}' uses tensors that require gradients, but are neither trained nor saved "
        "({}). List them in LossTerm::trained (in Python, make them part of a Critic), or freeze "
        "them with requires_grad_(false)",
        name, count_by_shape(weights));
  }
}

}  // namespace oasis::train
