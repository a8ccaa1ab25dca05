#pragma once

#include <filesystem>

#include "config/settings.h"
#include "trainable/stored_run.h"

namespace oasis::train {

/// Returns the values that `run` has used, or none if it has stored no configuration. A key that
/// the run has not recorded, as in releases up to 0.15.0, gets today's default. `start` supplies
/// the defaults that come from the start model; if it is empty, the run's own models do.
config::Settings stored_settings(const StoredRun& run, const std::filesystem::path& start = {});

}  // namespace oasis::train
