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

/// A catalogue entry's `folder` may point to a training run, a checkpoint or a weight file instead
/// of a model folder. Returns `entry.folder` in those cases, which `installed` does not recognise,
/// and otherwise an empty path.
std::filesystem::path saved_weights(const Entry& entry);

/// Returns the folder of the training run that the model `name` belongs to, or an empty path.
/// Unlike `run_of`, it also accepts the name of a catalogue entry that points into a run.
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

/// Given the `model/` folder of a training run, returns the model that the run recommended at its
/// end: `model/` itself, `best/`, or the model that the run started from (only if that one was
/// already trained). Returns `final_model` if the run has recorded no such recommendation.
std::filesystem::path recommended_model(const std::filesystem::path& final_model);

}  // namespace oasis::catalogue
