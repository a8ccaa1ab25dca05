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

/// For an old run without run.json, infers from file dates the step at which it last ended
/// (finished, or saved and stopped). Returns 0 if it never ended, the largest int64 if it ended
/// after writing `best/`, and otherwise 1.
std::int64_t legacy_ended_step(const std::filesystem::path& output);

using LoggedCurves = std::map<std::string, std::vector<std::pair<std::int64_t, double>>>;

/// Rebuilds `state.validation` from the run's logged `curves`, for an old checkpoint that did not
/// store its validation scores. Returns the score of the run's best model (`best/`), if there is
/// one. `best_step` is the step of that model, if known.
std::optional<ModelScore> derive_validation(TrainingState& state, const LoggedCurves& curves,
                                            std::optional<std::int64_t> best_step);

/// Returns the label under which a degradation is recorded in packed datasets, test sets and head
/// routing statistics: its name, followed by the hash of its parameters unless they are the
/// released ones.
std::string degradation_label(const DegradationRecord& degradation);

/// Parses the `label` (see `degradation_label`) that an old checkpoint stored for its degradation.
/// If `label` is empty, the degradation's name is read from the run's configuration, `config_text`.
DegradationRecord legacy_degradation(std::string label, const std::string& config_text);

/// Returns the names of the clips that the samples in one shard of a packed dataset were cut from.
/// Old packed datasets have no list of their clips, so the names are parsed from the shard's
/// metadata.
std::vector<std::string> legacy_packed_clips(const checkpoint::SafetensorsFile& shard);

}  // namespace oasis::train
