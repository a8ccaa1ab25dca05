#pragma once

#include <filesystem>

#include "config/settings.h"
#include "trainable/stored_run.h"

namespace oasis::train {

/// Returns the values that `run` has used, or none if it has stored no configuration. A key that
/// the run has not recorded, as in releases up to 0.15.0, gets today's default. `start` supplies
/// the defaults that come from the start model; if it is empty, the run's own models do.
config::Settings stored_settings(const StoredRun& run, const std::filesystem::path& start = {});

/// A run that a release up to 0.15.0 began keeps its constant EMA decay. When it resumes, it
/// records this setting as "false".
inline constexpr const char* kEmaWarmUpSetting = "EMA warm-up";

/// Returns the `stored_settings`, and what else sets runs apart, under keys that no configuration
/// has: the EMA's warm-up, edits of the adapter, the script's hash, the names of the custom losses,
/// and whether the user's program supplied the samples.
config::Settings compared_settings(const StoredRun& run);

}  // namespace oasis::train
