#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "core/files/hash_cache.h"
#include "trainable/model_recipe.h"

namespace oasis::train {

/// The hashes of a model's weight files by name, and its "architecture".
using ModelIdentity = std::map<std::string, std::string>;

/// Hashes that model.yaml states are not computed again. A checkpoint has those of the files that
/// would be written of it.
ModelIdentity identity_of(const model::ModelFolder& model);

/// Whether `identity` is the model's. It stops at the first difference, and so is cheaper.
bool has_identity(const model::ModelFolder& model, const ModelIdentity& identity);

/// The folder of a run that holds its start model, and a file in it. The file's first line names
/// the original, and its second the weight file, if the model is one. Releases up to 0.3.0 made the
/// folder only for some models, and never the file.
constexpr const char* kOwnStart = "start";
constexpr const char* kStartSource = "source.txt";

/// Returns where the run in `output` keeps its copy of the model folder, checkpoint or weight file
/// `start`; without `start`, where it has kept its start model. The copy need not exist.
std::filesystem::path own_start_path(const std::filesystem::path& output,
                                     const std::filesystem::path& start = {});

/// Returns the remembered hashes of that copy's files.
HashCache own_start_hashes(const std::filesystem::path& output);

constexpr const char* kSavedHeadMap = "head_map.yaml";

/// What a checkpoint records of the model that its run began from. All fields are empty in
/// checkpoints up to version 0.2.0, and for runs without a start model.
struct RunOrigin {
  std::string start;           ///< absolute
  std::string start_from_run;  ///< relative to the run's folder, in case both are moved
  ModelIdentity identity;      ///< after the projector's fit
  std::string head_map;        ///< a word such as `all_global`, or `kSavedHeadMap`
  std::string head_map_text;   ///< the content of that file; only for writing
};

/// Of a run in `output`, whose start model and head map have been prepared.
RunOrigin run_origin(const ModelRecipe& recipe, const std::filesystem::path& output);

/// The `head_map` of a checkpoint, as a word or a file; empty if it records none.
std::string saved_head_map(const RunOrigin& origin, const std::filesystem::path& checkpoint);

/// The provenance of a run's model. `teacher` may be empty.
std::string run_provenance(std::int64_t step, int stage, const std::string& start,
                           const std::string& teacher);

/// The step that such a text states; 0 for any other text.
std::int64_t step_in_provenance(const std::string& provenance);

}  // namespace oasis::train
