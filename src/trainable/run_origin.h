#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "core/files/hash_cache.h"
#include "trainable/model_recipe.h"

namespace oasis::train {

/// The hashes of a model's weight files by name, and its "architecture".
using ModelIdentity = std::map<std::string, std::string>;

/// Returns the model's identity. Hashes listed in model.yaml are not recomputed. For a checkpoint,
/// the hashes are those of the model files that would be exported from it.
ModelIdentity identity_of(const model::ModelFolder& model);

/// Whether the model has this identity. It stops at the first difference, so it is cheaper than
/// `identity_of`.
bool has_identity(const model::ModelFolder& model, const ModelIdentity& identity);

/// `kOwnStart` is the subfolder of a run that holds its copy of the start model, and `kStartSource`
/// is a file in it. The file's first line names the original model. Its second line names the
/// weight file, if the model is a single file. Releases up to 0.3.0 created the folder only for
/// some models, and never the file.
constexpr const char* kOwnStart = "start";
constexpr const char* kStartSource = "source.txt";

/// Returns where the run in `output` keeps its copy of the model folder, checkpoint or weight file
/// `start`; without `start`, where it has kept its start model. The copy need not exist.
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
  ModelIdentity identity;      ///< the start model's identity after its projector was fitted
  std::string head_map;        ///< a word such as `all_global`, or `kSavedHeadMap`
  std::string head_map_text;   ///< the content of `kSavedHeadMap`; only used when writing
};

/// Returns the origin of the run in `output`. Its start model and head map must have been prepared.
RunOrigin run_origin(const ModelRecipe& recipe, const std::filesystem::path& output);

/// The `head_map` of a checkpoint, as a word or a file; empty if it records none.
std::string saved_head_map(const RunOrigin& origin, const std::filesystem::path& checkpoint);

/// The provenance of a run's model. `teacher` may be empty.
std::string run_provenance(std::int64_t step, int stage, const std::string& start,
                           const std::string& teacher);

}  // namespace oasis::train
