#pragma once

#include <filesystem>

/// Detects bundled models, which ship with the programs and which training never writes into.
namespace oasis::train {

/// Whether `path` is the folder of a bundled model, or lies inside one.
bool is_bundled_model(const std::filesystem::path& path);

}  // namespace oasis::train
