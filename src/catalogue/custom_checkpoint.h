#pragma once

#include <filesystem>
#include <optional>

#include "model/model_folder.h"

namespace oasis::catalogue {

/// Opens the checkpoint of a custom model, and returns nothing for any other checkpoint. Its one
/// weight file holds the EMA if there is one, and includes the critic. `verify` checks the weights
/// now instead of when they are read. Throws `train::Damaged`.
std::optional<model::ModelFolder> open_custom_checkpoint(const std::filesystem::path& checkpoint,
                                                         bool verify);

}  // namespace oasis::catalogue
