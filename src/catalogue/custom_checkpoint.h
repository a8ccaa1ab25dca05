#pragma once

#include <filesystem>
#include <optional>

#include "model/model_folder.h"

namespace oasis::catalogue {

/// Opens the checkpoint of a custom (user-defined) model as a model folder, and returns nothing for
/// any other checkpoint. It provides the EMA weights if there are any, else the raw ones, including
/// those of trainable losses such as a discriminator. `verify` checks the weights now instead of
/// when they are read. Throws `train::Damaged` if the checkpoint is corrupt.
std::optional<model::ModelFolder> open_custom_checkpoint(const std::filesystem::path& checkpoint,
                                                         bool verify);

}  // namespace oasis::catalogue
