#pragma once

#include <filesystem>

#include "model/model_folder.h"

namespace oasis::catalogue {

struct CheckpointOptions {
  /// Verifies the weights that inference uses when the checkpoint is opened. Otherwise the master
  /// and EMA weights are each verified when they are first read.
  bool verify = false;
  /// Identifies the model by the hashes that its files would have. This requires reading all
  /// weights.
  bool by_file_hashes = false;
};

/// Opens the model that a run would have left had it ended at `checkpoint`. It writes nothing.
/// Throws `train::Damaged`, and what `checkpoint_recipe` throws.
model::ModelFolder open_checkpoint(const std::filesystem::path& checkpoint,
                                   const CheckpointOptions& options = {});

}  // namespace oasis::catalogue
