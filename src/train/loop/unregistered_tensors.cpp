#include "train/loop/unregistered_tensors.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <torch/csrc/autograd/functions/accumulate_grad.h>

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <typeinfo>
#include <vector>

#include "oasis/core/log.h"

namespace oasis::train {

GraphEnds graph_ends(const std::vector<at::Tensor>& outputs) {
  GraphEnds ends;
  torch::autograd::edge_list open;
  for (const at::Tensor& output : outputs) {
    if (output.defined()) open.push_back(torch::autograd::impl::gradient_edge(output));
  }
  std::set<const torch::autograd::Node*> seen;
  while (!open.empty()) {
    const auto node = std::move(open.back().function);
    open.pop_back();
    if (!node || !seen.insert(node.get()).second) continue;
    const auto* leaf = dynamic_cast<const torch::autograd::AccumulateGrad*>(node.get());
    if (leaf != nullptr) ends.leaves.push_back(leaf->variable);
    // One of these classes is a template, and the other is not part of LibTorch.
    const torch::autograd::Node& function = *node;
    const std::string_view type = typeid(function).name();
    for (const char* custom : {"CppNode", "PyNode"}) {
      if (type.find(custom) != std::string_view::npos) ends.may_hide_leaves = true;
    }
    open.insert(open.end(), node->next_edges().begin(), node->next_edges().end());
  }
  return ends;
}

std::string count_by_shape(const std::vector<at::Tensor>& tensors) {
  std::map<std::vector<std::int64_t>, int> counts;
  for (const at::Tensor& tensor : tensors) ++counts[tensor.sizes().vec()];
  std::string shapes;
  for (const auto& [shape, count] : counts) {
    shapes += fmt::format("{}{} of shape [{}]", shapes.empty() ? "" : ", ", count,
                          fmt::join(shape, ", "));
  }
  return shapes;
}

void warn_of_unregistered_tensors(const TrainableModel::Output& output, const TrainableModel& model,
                                  const nn::NamedTensors& trained) {
  std::set<const void*> known;
  for (const nn::NamedTensors* group : {&trained, &model.frozen()}) {
    for (const auto& item : *group) known.insert(item.second.unsafeGetTensorImpl());
  }
  std::vector<at::Tensor> unknown;
  for (const at::Tensor& leaf : graph_ends({output.latent, output.video}).leaves) {
    if (known.insert(leaf.unsafeGetTensorImpl()).second) unknown.push_back(leaf);
  }
  if (unknown.empty()) return;
  log::warn(
      "the model's output depends on tensors that require gradients but are not registered ({}), "
      "so they are neither trained nor saved. In an adapter's constructor, pass them to "
      "register_module or register_parameter; in a custom model, list them in trained_. "
      "Constants must be stored too: freeze them, and use register_module, register_buffer or "
      "buffers_",
      count_by_shape(unknown));
}

}  // namespace oasis::train
