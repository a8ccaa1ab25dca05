#include "train/loop/loss_term_check.h"

#include <fmt/format.h>

#include <algorithm>

#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/loop/unregistered_tensors.h"

namespace oasis::train {

void LossTermCheck::add(const std::vector<LossValue>& values, const TrainableModel::Output& output,
                        const TrainableModel& model, const nn::NamedTensors& trained) {
  if (values.empty()) return;
  std::set<const void*> learning, of_model;
  for (const auto& item : trained) learning.insert(item.second.unsafeGetTensorImpl());
  for (const auto& item : model.frozen()) of_model.insert(item.second.unsafeGetTensorImpl());
  for (const at::Tensor& leaf : graph_ends({output.latent, output.video}).leaves) {
    of_model.insert(leaf.unsafeGetTensorImpl());
  }
  // A user may freeze a critic during a warm-up, and its own loss then rightly has no gradient.
  const bool is_paused =
      std::ranges::any_of(trained, [](const auto& item) { return !item.second.requires_grad(); });
  for (const LossValue& value : values) {
    if (value.weight == 0) continue;
    Value& found = values_[value.name];
    if (value.auxiliary && is_paused) found.has_gradient = true;
    const GraphEnds ends = graph_ends({value.value});
    if (ends.may_hide_leaves) found.has_gradient = true;
    for (const at::Tensor& leaf : ends.leaves) {
      const void* address = leaf.unsafeGetTensorImpl();
      if (learning.contains(address)) {
        found.has_gradient = true;
      } else if (!of_model.contains(address) && seen_.insert(address).second) {
        found.untrained.emplace_back(leaf.getIntrusivePtr());
      }
    }
    if (!found.has_gradient && value.value.item<double>() != 0) found.is_zero = false;
  }
}

void LossTermCheck::report(bool is_first_update) const {
  for (const auto& [name, value] : values_) {
    if (!value.has_gradient && !value.is_zero) {
      const std::string problem = fmt::format(
          "loss term '{}' is not zero, but has no gradient, so it trains nothing. Compute it from "
          "something that is trained, with gradients enabled and without detach() or item(). A "
          "loss that starts later must be zero until then",
          name);
      if (is_first_update) throw Error(ExitCode::usage, problem);
      log::warn("{}", problem);
    }
    std::vector<at::Tensor> weights;
    for (const WeakTensor& leaf : value.untrained) {
      if (!leaf.expired()) weights.emplace_back(leaf.lock());
    }
    if (weights.empty()) continue;
    log::warn(
        "loss term '{}' uses tensors that require gradients, but are neither trained nor saved "
        "({}). Make them parameters of a critic, or freeze them",
        name, count_by_shape(weights));
  }
}

}  // namespace oasis::train
