#pragma once

#include <filesystem>
#include <string>

#include "trainable/saved_state.h"
#include "trainable/stored_run.h"

namespace oasis::catalogue {

/// Thrown if the model that a checkpoint's run started from is missing or has changed. A checkpoint
/// holds only the trained weights, and needs that model for the frozen ones.
struct LostStart : Error {
  explicit LostStart(const std::string& message) : Error(ExitCode::usage, message) {}
};

/// Returns the folder of the run that wrote `checkpoint`.
std::filesystem::path run_of_checkpoint(const std::filesystem::path& checkpoint);

/// Returns the settings that define the checkpoint's model. The paths of the start model and of the
/// head map are updated to where those files are now. Throws `LostStart` if the start model is
/// missing or has changed, and `oasis::Error` (usage) for a checkpoint of pretraining or of a
/// custom model.
train::SavedRecipe checkpoint_recipe(const std::filesystem::path& checkpoint,
                                     const train::TrainingState& state);

}  // namespace oasis::catalogue
