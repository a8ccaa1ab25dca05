#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "core/files/hash_cache.h"
#include "trainable/model_recipe.h"

namespace oasis::train {

/// Identifies a model by its contents. It maps the name of each weight file to the file's hash, and
/// the key "architecture" to a text that describes the network.
using ModelIdentity = std::map<std::string, std::string>;

/// Returns the hashes of the model's weight files, and its architecture. Hashes that model.yaml
/// lists are not recomputed. For a checkpoint, the hashes are those of the model files that would
/// be exported from it.
ModelIdentity identity_of(const model::ModelFolder& model);

/// Whether `identity_of(model)` would equal `identity`. This is cheaper, because it stops hashing
/// files at the first difference.
bool has_identity(const model::ModelFolder& model, const ModelIdentity& identity);

/// The subfolder in which a training run keeps a copy of the model that it started from, and a text
/// file in it. That file names the original model on line 1 and, for a single weight file, the file
/// on line 2. Runs of releases up to 0.3.0 lack the text file, and may lack the folder.
constexpr const char* kOwnStart = "start";
constexpr const char* kStartSource = "source.txt";

/// Returns the path at which the run in `output` keeps its copy of the model that it started from.
/// The copy need not exist. `start` is the original's path; if omitted, the copy's name is read
/// from the run's folder.
std::filesystem::path own_start_path(const std::filesystem::path& output,
                                     const std::filesystem::path& start = {});

/// Returns the cache of file hashes for the run's copy of its start model.
HashCache own_start_hashes(const std::filesystem::path& output);

constexpr const char* kSavedHeadMap = "head_map.yaml";

/// What a checkpoint records of the model that its run began from. All fields are empty in
/// checkpoints up to version 0.2.0, and for runs without a start model.
struct RunOrigin {
  std::string start;           ///< the absolute path of the start model
  std::string start_from_run;  ///< that path relative to the run's folder, in case both are moved
  ModelIdentity identity;      ///< the start model's hashes, after any fitting of its projector
  /// The run's head map (each attention head's pattern): a keyword such as `all_global`, or
  /// `kSavedHeadMap` if the map is a file in the checkpoint.
  std::string head_map;
  /// The contents of the head map file, for writing a checkpoint. Reading a checkpoint leaves it
  /// empty.
  std::string head_map_text;
};

/// Describes the start model and head map of the run in `output`, for its checkpoints. It reads
/// their files, so call it after fitting the projector and writing the head map.
RunOrigin run_origin(const ModelRecipe& recipe, const std::filesystem::path& output);

/// Returns a checkpoint's head map as a value for the `head_map` setting: a keyword, or the path of
/// the file in the checkpoint. Returns an empty string if the checkpoint records no head map.
std::string saved_head_map(const RunOrigin& origin, const std::filesystem::path& checkpoint);

/// Returns the `provenance` sentence for the model.yaml of a trained model. `start` names the model
/// that the run began from, and `teacher` its distillation teacher, if it had one.
std::string run_provenance(std::int64_t step, int stage, const std::string& start,
                           const std::string& teacher);

}  // namespace oasis::train
