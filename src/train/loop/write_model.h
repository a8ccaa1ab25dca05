#pragma once

#include "train/loop/checkpointer.h"
#include "train/loop/train_step.h"
#include "trainable/run_facts.h"

namespace oasis::train {

/// Gathers the weights from all ranks, and atomically replaces `folder` with the model of `step`.
/// Files and folders that the user has added to it are kept. If `critic_file` is given, the model
/// is the run's final one, and the parameters of the losses (such as a discriminator's) are saved
/// there. Makes room on a full disk. On failure, logs a warning and returns false on all ranks.
bool write_model(const std::filesystem::path& folder, TrainStep& training,
                 Checkpointer& checkpointer, const TrainConfig& config, Comm& comm,
                 std::int64_t step, const std::optional<ModelScore>& score = {},
                 const std::filesystem::path& critic_file = {});

}  // namespace oasis::train
