#pragma once

#include <filesystem>

/// Protects the bundled models (those that ship with OASIS in `models/`) from being overwritten.
namespace oasis {

/// Whether `path` is the folder of a bundled model, or lies inside one, in any checkout or
/// installation of OASIS. A checkout or installation is recognised by its files
/// `models/catalogue.yaml` and `configs/stage1.yaml`. A copy of the model elsewhere does not count.
bool is_bundled_model(const std::filesystem::path& path);

/// Throws `oasis::Error` (usage) if writing `target` would change a model that ships with OASIS. A
/// symbolic link to such a model's file is allowed, because writing replaces only the link.
void refuse_bundled_target(const std::filesystem::path& target);

}  // namespace oasis
