#pragma once

#include <filesystem>

/// Protects the bundled models (those that ship with OASIS in `models/`) from being overwritten.
namespace oasis {

/// Whether `path` is the folder of a bundled model, or lies inside one, in any checkout or
/// installation of OASIS. A checkout or installation is recognised by its files
/// `models/catalogue.yaml` and `configs/stage1.yaml`. A copy of the model elsewhere does not count.
bool is_bundled_model(const std::filesystem::path& path);

/// Throws `oasis::Error` (usage) if writing `target` would change a bundled model. If `target` is a
/// symbolic link, only the link's own location is checked, because writing replaces the link and
/// leaves the file that it points to unchanged.
void refuse_bundled_target(const std::filesystem::path& target);

}  // namespace oasis
