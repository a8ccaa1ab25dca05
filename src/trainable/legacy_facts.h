#pragma once

#include <filesystem>
#include <utility>
#include <vector>

#include "model/model_folder.h"
#include "trainable/saved_state.h"

// Releases up to 0.6.0 left some facts only in sentences, file dates and logs. This file derives
// them. All other code reads typed fields.
namespace oasis::train {

/// Returns the recorded origin of a model, or else the one that its provenance describes.
model::ModelOrigin origin_of(const model::ModelCard& card);

/// Returns the step up to which a run without run.json is known to have ended, or 0.
std::int64_t legacy_ended_step(const std::filesystem::path& output);

using LoggedCurves = std::map<std::string, std::vector<std::pair<std::int64_t, double>>>;

/// Completes a `state` that has no validation record, from its run's log. Returns the score of the
/// run's `best/`, which is from `best_step` if that is known.
std::optional<ModelScore> derive_validation(TrainingState& state, const LoggedCurves& curves,
                                            std::optional<std::int64_t> best_step);

/// Returns the text that identifies a degradation in packs, test sets and routing statistics.
std::string degradation_label(const DegradationRecord& degradation);

/// Returns the degradation of a checkpoint that has only such a `label`, or none.
DegradationRecord legacy_degradation(std::string label, const std::string& config_text);

/// Returns the file names of a shard's clips, for a pack that does not record its clips.
std::vector<std::string> legacy_packed_clips(const checkpoint::SafetensorsFile& shard);

}  // namespace oasis::train
