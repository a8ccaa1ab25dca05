#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "catalogue/catalogue.h"
#include "model/model_folder.h"

namespace oasis::catalogue {

/// The result of resolving a model's name with `locate_model`. All fields are empty if no model has
/// that name.
struct ModelLocation {
  /// The model folder, weight file or checkpoint; empty if the model is not installed.
  std::filesystem::path path;
  /// The catalogue's entry, if the name is that of a catalogue model.
  std::optional<Entry> entry = {};
  /// The opened checkpoint, if `path` is a checkpoint.
  std::optional<model::ModelFolder> checkpoint = {};
};

/// Resolves a model name for `--model`, `start`, `teacher` and Python's `load`. Accepts a model
/// folder, a catalogue name, a weight file, a run folder or a checkpoint, and downloads nothing.
ModelLocation locate_model(const std::string& name);

/// Returns `entry.folder` if it points to a training run, a checkpoint or a weight file. Returns an
/// empty path otherwise, as for an ordinary model folder.
std::filesystem::path saved_weights(const Entry& entry);

/// Returns the folder of the training run that the model `name` (a path or a catalogue name)
/// belongs to, or an empty path.
std::filesystem::path run_of_name(const std::string& name);

/// Warns, once per process, if `folder` is the `model/` of a training run that has since saved a
/// checkpoint of a later step.
void warn_of_outdated_model(const std::filesystem::path& folder);

/// For a misspelt model name, returns the most similar name of a catalogue model or a training run,
/// or an empty string if none is close.
std::string nearest_model(const std::string& name);

/// Returns a suffix for the error message about an unknown model name, such as "; did you mean 'x'?
/// (saved runs: a, b)". May be empty.
std::string suggest_models(const std::string& name);

/// Returns the model that a finished training run recommends: its final model, its best one, or the
/// already trained model that it started from. `final_model` is the run's `model/` folder, and is
/// returned if there is no recommendation.
std::filesystem::path recommended_model(const std::filesystem::path& final_model);

}  // namespace oasis::catalogue
