#pragma once

#include <cstdint>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <optional>

#include "trainable/run_facts.h"
#include "trainable/run_record.h"

// The files of a run's results: `model/`, `best/` and run.json. Only rank 0 changes them.
namespace oasis::train {

/// The file in a run's output folder that holds the trained parameters of the losses, such as a
/// discriminator. It is saved together with `model/`.
constexpr const char* kCriticFile = "critic.safetensors";

/// Throws `oasis::Error` (usage) if `output` has a finished model but no checkpoint, because
/// training would start from scratch and replace that model.
void refuse_finished_model(const std::filesystem::path& output);

/// Call this before training continues from `step`. If `model/` or `best/` holds finished work from
/// a later step, renames that folder and copies the log, so that neither is overwritten.
void keep_finished_work(const std::filesystem::path& output, std::int64_t step);

/// Returns `text` as it would be after saving it in a JSON file and reading it back: bytes that are
/// not valid UTF-8 become U+FFFD.
std::string as_recorded(const std::string& text);

/// Records that the run has finished, or saved and stopped, at `step`.
void record_end(const std::filesystem::path& output, std::int64_t step);

/// Returns an unused path to which `path` can be renamed when training restarts at `step`, such as
/// `best-before-500` for `best`.
std::filesystem::path unused_name(const std::filesystem::path& path, std::int64_t step);

/// Returns the training step at which the model in `folder` was saved, or nothing if the folder
/// does not record it.
std::optional<std::int64_t> step_of_model(const std::filesystem::path& folder);

/// The step at which `output`/model was written; nothing if there is none, or that is unknown.
std::optional<std::int64_t> finished_step(const std::filesystem::path& output);

/// Stores a model's validation score inside its own `folder`. The score and the weights are thus
/// replaced together, and match even if the run is killed.
void write_score(const std::filesystem::path& folder, const ModelScore& score);
std::optional<ModelScore> read_score(const std::filesystem::path& folder);

}  // namespace oasis::train
