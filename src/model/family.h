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
  std::vector<std::string> values;  ///< that it takes; empty: any
};

/// A family of models: all that the programs know of it. How its models run on scenes is theirs to
/// say: `ClipModel::scenes`, `ClipModel::rules`.
struct Family {
  std::string name;  ///< `family` in model.yaml
  std::unique_ptr<ClipModel> (*open)(const ModelFolder& folder, const LoadOptions& options);
  std::vector<ModelOption> options = {};
  std::vector<std::string> new_models = {};  ///< that `oasis-convert init` makes, by size or name
  bool needs_files = true;  ///< false: its name is a model's name too, and interpolates
  /// Makes a model folder, not there yet, of published files: `convert` in the catalogue.
  void (*convert)(const std::filesystem::path& source, const std::filesystem::path& folder,
                  const Credit& credit) = nullptr;
  /// See `open_stages`; null: a model has one stage.
  Stages (*stages)(const ModelFolder& folder, const LoadOptions& options,
                   const ClipExtent& lq) = nullptr;
  /// Why a program that is given no model should take this one if it is installed: "a trained OASIS
  /// of full size"; empty, or null: it should not.
  std::string (*merit)(const ModelFolder& folder) = nullptr;
  /// The card of a bare weight file, from its tensors; `oasis::Error` for a file that the family
  /// cannot run. Null: its models are folders only.
  ModelCard (*card_of_file)(const std::filesystem::path& file) = nullptr;
  bool any_scale = false;  ///< false: its models are x4
};

/// All of them.
const std::vector<Family>& families();

/// The `new_models` of all families.
std::vector<std::string> new_models();

/// Null if there is none of that name.
const Family* find_family(const std::string& name);

/// `oasis::Error` (usage) if this program does not know it.
const Family& family_of(const ModelFolder& folder);

/// The family that needs no files and has this name, in small or capital letters; null if none.
const Family* family_without_files(const std::string& name);

/// A model folder, or a weight file that a family recognises. `oasis::Error` (usage) for neither.
ModelFolder model_at(const std::filesystem::path& path);

/// Opens a model. `oasis::Error` names what does not fit.
std::unique_ptr<ClipModel> open_model(const ModelFolder& folder, const LoadOptions& options);

}  // namespace oasis::model
