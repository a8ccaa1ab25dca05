#pragma once

#include <filesystem>

/// Protects the bundled models, which no program may change.
namespace oasis {

/// Whether `path` is or lies inside a bundled model of any checkout or installation. Those have
/// `models/catalogue.yaml` and `configs/stage1.yaml` side by side; a copy elsewhere is not bundled.
bool is_bundled_model(const std::filesystem::path& path);

/// Throws `oasis::Error` (usage) if writing `target` would change a bundled model. A `target` that
/// is a link counts by its own location, since writers replace links.
void refuse_bundled_target(const std::filesystem::path& target);

}  // namespace oasis
