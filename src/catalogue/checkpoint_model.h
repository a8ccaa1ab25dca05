#pragma once

#include <filesystem>

#include "model/model_folder.h"

namespace oasis::catalogue {

struct CheckpointOptions {
  /// Verifies the weights that inference uses at once. Otherwise each kind of weights is verified
  /// when it is first read.
  bool verify = false;
  /// Identifies the model by the hashes that its files would have, which takes reading them all.
  bool by_file_hashes = false;
};

/// Opens the model that a run would have left had it ended at `checkpoint`. It writes nothing.
/// Throws `train::Damaged`, and what `checkpoint_recipe` throws.
model::ModelFolder open_checkpoint(const std::filesystem::path& checkpoint,
                                   const CheckpointOptions& options = {});

}  // namespace oasis::catalogue
