#pragma once

#include <filesystem>
#include <string>

#include "trainable/saved_state.h"

namespace oasis::catalogue {

/// The start model of a checkpoint is missing or has changed.
struct LostStart : Error {
  explicit LostStart(const std::string& message) : Error(ExitCode::usage, message) {}
};

/// Returns the folder of the run that wrote `checkpoint`.
std::filesystem::path run_of_checkpoint(const std::filesystem::path& checkpoint);

/// Returns the recipe of the checkpoint's model, with the present paths of its start model and head
/// map. Throws `LostStart`, and `oasis::Error` (usage) for pretraining and for a custom model.
train::ModelRecipe checkpoint_recipe(const std::filesystem::path& checkpoint,
                                     const train::TrainingState& state);

}  // namespace oasis::catalogue
