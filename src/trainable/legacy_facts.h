#pragma once

#include <filesystem>
#include <utility>
#include <vector>

#include "model/model_folder.h"
#include "trainable/saved_state.h"

// Compatibility with models and runs of releases up to 0.6.0. Those releases kept some facts, such
// as a model's training step, only in free text, file dates and logs. The functions here recover
// those facts, so that all other code can read typed fields.
namespace oasis::train {

/// Returns a model's origin: its training step, and whether it inherited its name from another
/// model. An older model.yaml has no such field, so the origin is then parsed from its provenance
/// text.
model::ModelOrigin origin_of(const model::ModelCard& card);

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

/// Returns the label that identifies a degradation pipeline in stored data: "NAME" if it has the
/// default parameters of release 0.5.0, and otherwise "NAME (values HASH)".
std::string degradation_label(const DegradationRecord& degradation);

/// Parses the degradation `label` of an old checkpoint, "NAME" or "NAME (values HASH)". If `label`
/// is empty, the name is read from the run's configuration, `config_text`.
DegradationRecord legacy_degradation(std::string label, const std::string& config_text);

}  // namespace oasis::train
