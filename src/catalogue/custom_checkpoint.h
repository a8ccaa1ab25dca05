#pragma once

#include <filesystem>
#include <optional>

#include "model/model_folder.h"

namespace oasis::catalogue {

/// Opens the checkpoint of a custom (user-defined) model as a model folder, and returns nothing for
/// any other checkpoint. The folder has one file of trained weights: the EMA if there is one, else
/// the master weights. That file includes the parameters of any critic (a network trained as part
/// of a loss). With `verify`, the weights are checked now instead of when they are read. Throws
/// `train::Damaged` if the checkpoint is corrupt.
std::optional<model::ModelFolder> open_custom_checkpoint(const std::filesystem::path& checkpoint,
                                                         bool verify);

}  // namespace oasis::catalogue
