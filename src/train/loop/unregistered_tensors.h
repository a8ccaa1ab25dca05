#pragma once

#include <string>
#include <vector>

#include "oasis/train/trainable_model.h"

namespace oasis::train {

/// What a backward pass would reach.
struct GraphEnds {
  std::vector<at::Tensor> leaves;
  /// Whether the graph has a custom autograd function. Such a function can reach further leaves, as
  /// reentrant gradient checkpointing does.
  bool may_hide_leaves = false;
};

GraphEnds graph_ends(const std::vector<at::Tensor>& outputs);

/// Returns a text such as "2 of shape [4], 1 of shape [4, 8]".
std::string count_by_shape(const std::vector<at::Tensor>& tensors);

/// Warns if `output` depends on leaf tensors that require gradients, but are neither among
/// `trained` nor among the model's frozen parameters. Such tensors never learn and are not stored.
void warn_of_unregistered_tensors(const TrainableModel::Output& output, const TrainableModel& model,
                                  const nn::NamedTensors& trained);

}  // namespace oasis::train
