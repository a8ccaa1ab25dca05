#pragma once

#include <filesystem>

/// Training never writes into a model that ships with the programs.
namespace oasis::train {

/// Whether `path` is the folder of such a model, or lies inside one.
bool is_bundled_model(const std::filesystem::path& path);

}  // namespace oasis::train
