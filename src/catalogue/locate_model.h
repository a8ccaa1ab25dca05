#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "catalogue/catalogue.h"
#include "model/model_folder.h"

namespace oasis::catalogue {

/// What a model's name stands for. All fields are empty if it matches nothing.
struct ModelLocation {
  std::filesystem::path path;  ///< a model folder, weight file or checkpoint; empty: not installed
  std::optional<Entry> entry = {};                    ///< if the name is the catalogue's
  std::optional<model::ModelFolder> checkpoint = {};  ///< is set, and open, if `path` is one
};

/// The one resolver of `--model`, `start`, `teacher` and Python's `load`. It takes a model folder,
/// a name of the catalogue, a weight file, a run folder or a checkpoint, and downloads nothing.
ModelLocation locate_model(const std::string& name);

/// The model or run that was probably meant by a name that matches nothing, or an empty string.
std::string nearest_model(const std::string& name);

/// To append to a message about such a name: "; did you mean 'x'? (runs: a, b)". May be empty.
std::string suggest_models(const std::string& name);

}  // namespace oasis::catalogue
