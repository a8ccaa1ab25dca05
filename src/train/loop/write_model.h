#pragma once

#include "train/loop/train_step.h"
#include "trainable/run_facts.h"

namespace oasis::train {

/// Gathers the weights from all ranks, and atomically replaces `folder` with the model of `step`.
/// The user's own files in it stay. On failure it warns, and returns false on all ranks. If
/// `critic_file` is given, it receives the parameters of the losses, if they have any.
bool write_model(const std::filesystem::path& folder, TrainStep& training,
                 const TrainConfig& config, Comm& comm, std::int64_t step,
                 const std::optional<ModelScore>& score = {},
                 const std::filesystem::path& critic_file = {});

}  // namespace oasis::train
