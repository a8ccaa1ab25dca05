#pragma once

#include "oasis/train/trainable_model.h"

namespace oasis::train {

/// Warns if `output` depends on leaf tensors that require gradients, but are neither among
/// `trained` nor among the model's frozen parameters. Such tensors never learn and are not stored.
void warn_of_unregistered_tensors(const TrainableModel::Output& output, const TrainableModel& model,
                                  const nn::NamedTensors& trained);

}  // namespace oasis::train
