#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "catalogue/catalogue.h"
#include "model/model_folder.h"

namespace oasis::catalogue {

/// What a model's name stands for. All fields are empty if it matches nothing.
struct ModelLocation {
  /// The model folder, weight file or checkpoint; empty if the model is not installed.
  std::filesystem::path path;
  /// Set if the name is in the catalogue.
  std::optional<Entry> entry = {};
  /// The opened checkpoint, if `path` is a checkpoint.
  std::optional<model::ModelFolder> checkpoint = {};
};

/// Resolves a model name for `--model`, `start`, `teacher` and Python's `load`. Accepts a model
/// folder, a catalogue name, a weight file, a run folder or a checkpoint, and downloads nothing.
ModelLocation locate_model(const std::string& name);

/// Returns the `folder` of a catalogue entry if it is a run, a checkpoint or a weight file, which
/// `installed` does not accept. Otherwise returns an empty path.
std::filesystem::path saved_weights(const Entry& entry);

/// Like `run_of`, for a model name that may also be in the catalogue.
std::filesystem::path run_of_name(const std::string& name);

/// Warns, once per process, if `folder` is the `model/` of a run that has saved a later step.
void warn_of_outdated_model(const std::filesystem::path& folder);

/// The model or run that was probably meant by a name that matches nothing, or an empty string.
std::string nearest_model(const std::string& name);

/// Returns a suffix for the error message about an unknown model name, such as "; did you mean 'x'?
/// (saved runs: a, b)". May be empty.
std::string suggest_models(const std::string& name);

/// Given a run's `model/`, returns the model that the run recommends: that one, `best/` or its
/// trained start model. Returns `final_model` if the run has recorded no such recommendation.
std::filesystem::path recommended_model(const std::filesystem::path& final_model);

}  // namespace oasis::catalogue
