#pragma once

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "model/model_folder.h"
#include "oasis/model/clip_model.h"

namespace oasis::model {

struct ClipExtent;
struct Stages;

/// An option that only models of one family have: `--NAME` of oasis-infer, and a key of
/// `LoadOptions::options`.
struct ModelOption {
  std::string name;
  std::string help;
  std::vector<std::string> values;  ///< The allowed values; if empty, any value is allowed.
};

/// Everything that the programs know about a model family. Each model itself defines how it runs on
/// scenes, through `ClipModel::scenes` and `ClipModel::rules`.
struct Family {
  std::string name;  ///< `family` in model.yaml
  std::unique_ptr<ClipModel> (*open)(const ModelFolder& folder, const LoadOptions& options);
  std::vector<ModelOption> options = {};
  /// The sizes or names of the models that `oasis-convert init` can create.
  std::vector<std::string> new_models = {};
  /// False for an interpolation method without weights, whose family name is also a model name.
  bool needs_files = true;
  /// Converts published files into a new model folder. The catalogue's `convert` key selects it.
  void (*convert)(const std::filesystem::path& source, const std::filesystem::path& folder,
                  const Credit& credit) = nullptr;
  /// Implements `open_stages`. If null, the whole model is one stage.
  Stages (*stages)(const ModelFolder& folder, const LoadOptions& options,
                   const ClipExtent& lq) = nullptr;
  /// Returns why this installed model should be the default when the user names none, such as "a
  /// trained full-size OASIS". An empty result or a null function means that it should not.
  std::string (*merit)(const ModelFolder& folder) = nullptr;
  /// Derives the model card of a bare weight file from its tensors, and throws `oasis::Error` if
  /// the family cannot run the file. Null if the family only loads model folders.
  ModelCard (*card_of_file)(const std::filesystem::path& file) = nullptr;
  bool any_scale = false;  ///< If false, the family supports only x4.
};

/// Returns all model families.
const std::vector<Family>& families();

/// The `new_models` of all families.
std::vector<std::string> new_models();

/// Returns the family with this name, or null if there is none.
const Family* find_family(const std::string& name);

/// Returns the family of `folder`. Throws `oasis::Error` (usage) if the family is unknown.
const Family& family_of(const ModelFolder& folder);

/// Returns the family with this name (case-insensitive) if it needs no files, and otherwise null.
const Family* family_without_files(const std::string& name);

/// Returns the model at `path`, which is a model folder or a weight file that a family recognises.
/// Throws `oasis::Error` (usage) if it is neither.
ModelFolder model_at(const std::filesystem::path& path);

/// Loads a model. Throws `oasis::Error`, naming the cause, if its files or the options are invalid.
std::unique_ptr<ClipModel> open_model(const ModelFolder& folder, const LoadOptions& options);

}  // namespace oasis::model
