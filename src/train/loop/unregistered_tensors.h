#pragma once

#include <string>
#include <vector>

#include "oasis/train/trainable_model.h"

namespace oasis::train {

/// Returns the leaf tensors of the autograd graph that a backward pass from `outputs` would reach.
std::vector<at::Tensor> graph_leaves(const std::vector<at::Tensor>& outputs);

/// Returns a text such as "2 of shape [4], 1 of shape [4, 8]".
std::string count_by_shape(const std::vector<at::Tensor>& tensors);

/// Warns if `output` depends on leaf tensors that require gradients, but are neither among
/// `trained` nor among the model's frozen parameters. Such tensors never learn and are not stored.
void warn_of_unregistered_tensors(const TrainableModel::Output& output, const TrainableModel& model,
                                  const nn::NamedTensors& trained);

}  // namespace oasis::train
