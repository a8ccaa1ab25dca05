#pragma once

#include <filesystem>

#include "model/model_folder.h"

namespace oasis::catalogue {

struct CheckpointOptions {
  /// If true, the weights that inference uses (the EMA, if there is one) are checked for corruption
  /// as soon as the checkpoint is opened. Otherwise the master and EMA weights are each checked
  /// when they are first read.
  bool verify = false;
  /// If true, the model is identified by hashing the weight files that an export would write, which
  /// reads all weights. If false, the checkpoint's stored checksums are used.
  bool by_file_hashes = false;
};

/// Opens a training checkpoint as the model that the run would have saved had it ended at that
/// step. Nothing is written to disk. Throws `train::Damaged` if the checkpoint is corrupt, and any
/// error of `checkpoint_recipe`.
model::ModelFolder open_checkpoint(const std::filesystem::path& checkpoint,
                                   const CheckpointOptions& options = {});

}  // namespace oasis::catalogue
