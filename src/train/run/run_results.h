#pragma once

#include <cstdint>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <optional>

#include "trainable/run_facts.h"
#include "trainable/run_record.h"

// The files of a run's results: `model/`, `best/` and run.json. Only rank 0 changes them.
namespace oasis::train {

/// The file of a run that holds the parameters of its losses at the step of `model/`.
constexpr const char* kCriticFile = "critic.safetensors";

/// Throws `oasis::Error` (usage) if `output` has a finished model but no checkpoint, because
/// training would start from scratch and replace that model.
void refuse_finished_model(const std::filesystem::path& output);

/// Applies `results_to_set_aside` before training continues from `step`.
void keep_finished_work(const std::filesystem::path& output, std::int64_t step);

/// Returns `text` as it is read back from `json_line`.
std::string as_recorded(const std::string& text);

/// Records that the run has finished, or saved and stopped, at `step`.
void record_end(const std::filesystem::path& output, std::int64_t step);

/// Returns a free name for setting `path` aside at `step`, such as `best-before-500`.
std::filesystem::path unused_name(const std::filesystem::path& path, std::int64_t step);

/// Returns nothing if the folder does not record its step, like the `model/` of a custom model.
std::optional<std::int64_t> step_of_model(const std::filesystem::path& folder);

/// The step at which `output`/model was written; nothing if there is none, or that is unknown.
std::optional<std::int64_t> finished_step(const std::filesystem::path& output);

/// `best/` holds its score, so the two agree wherever the run is killed.
void write_score(const std::filesystem::path& folder, const ModelScore& score);
std::optional<ModelScore> read_score(const std::filesystem::path& folder);

}  // namespace oasis::train
