#pragma once

#include <filesystem>
#include <utility>
#include <vector>

#include "trainable/saved_state.h"

// Reads the runs of releases up to 0.6.0, which kept some facts only in file dates and logs.
namespace oasis::train {

/// Estimates from file dates the step at which an old run (one without run.json) last finished or
/// stopped cleanly. The result is only a bound for comparisons: 0 if the run never ended, the
/// largest int64 if it ended after saving its best model, and otherwise 1.
std::int64_t legacy_ended_step(const std::filesystem::path& output);

using LoggedCurves = std::map<std::string, std::vector<std::pair<std::int64_t, double>>>;

/// Rebuilds `state.validation` from the run's logged `curves`, for an old checkpoint that did not
/// store its validation scores. Returns the score of the run's best model (`best/`), if there is
/// one. `best_step` is the step of that model, if known.
std::optional<ModelScore> derive_validation(TrainingState& state, const LoggedCurves& curves,
                                            std::optional<std::int64_t> best_step);

}  // namespace oasis::train
