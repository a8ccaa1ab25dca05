#pragma once

#include <filesystem>

/// Training never writes into a model that ships with the programs.
namespace oasis::train {

/// Whether `path` is the folder of such a model, or lies inside one.
bool is_bundled_model(const std::filesystem::path& path);

/// Copies the model folder `model` to `copy`, unless an earlier run has done so, and returns
/// `copy`. Throws `oasis::Error` (usage) if `copy` holds something else.
std::filesystem::path working_copy(const std::filesystem::path& model,
                                   const std::filesystem::path& copy);

}  // namespace oasis::train
