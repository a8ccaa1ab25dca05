#include "trainable/run_origin.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <fstream>

#include "core/files/file_hash.h"
#include "model/family.h"
#include "model/model_files.h"
#include "model/oasis/model_description.h"
#include "model/private_names.h"
#include "nn/attention/head_map_text.h"

namespace oasis::train {

namespace fs = std::filesystem;

namespace {

/// The keys of the hashes that identify a model. Small files come first, so that a comparison can
/// fail before it hashes the large ones.
constexpr std::array kIdentityKeys = {"architecture",          "weights",
                                      "projector.safetensors", "empty_prompt.safetensors",
                                      "network.safetensors",   "decoder.safetensors",
                                      "adapter.safetensors",   "dit.safetensors"};

/// Returns the value of one entry of the model's `ModelIdentity`: a weight file's hash, or the
/// description of the architecture. Returns an empty string if the model has no such entry.
std::string identity_entry(const model::ModelFolder& model, const std::string& key) {
  if (fs::is_regular_file(model.path)) return key == "weights" ? file_hash(model.path) : "";
  if (key == "architecture" && model.card.family == "oasis") {
    return model::architecture_text(model::read_model_description(model));
  }
  if (!key.ends_with(".safetensors")) return "";
  const auto listed = model.card.files.find(key);
  if (listed != model.card.files.end()) return listed->second;
  return has_file(model, key) ? hash_of_file(model, key) : "";
}

}  // namespace

ModelIdentity identity_of(const model::ModelFolder& model) {
  ModelIdentity identity;
  for (const char* key : kIdentityKeys) {
    const std::string value = identity_entry(model, key);
    if (!value.empty()) identity[key] = value;
  }
  return identity;
}

bool has_identity(const model::ModelFolder& model, const ModelIdentity& identity) {
  return std::ranges::all_of(kIdentityKeys, [&](const char* key) {
    const auto saved = identity.find(key);
    return identity_entry(model, key) == (saved == identity.end() ? "" : saved->second);
  });
}

fs::path own_start_path(const fs::path& output, const fs::path& start) {
  fs::path folder = output / kOwnStart;
  if (!start.empty()) return fs::is_regular_file(start) ? folder / start.filename() : folder;
  if (fs::exists(folder / "model.yaml") || !fs::exists(folder / kStartSource)) return folder;
  std::string source, weight_file;
  std::ifstream file(folder / kStartSource);
  std::getline(std::getline(file, source), weight_file);
  return weight_file.empty() ? folder : folder / weight_file;
}

HashCache own_start_hashes(const fs::path& output) {
  return HashCache(output / kOwnStart / ".hashes");
}

RunOrigin run_origin(const ModelRecipe& recipe, const fs::path& output) {
  if (recipe.start.empty()) return {};
  const fs::path start = fs::canonical(recipe.start);
  const model::ModelFolder folder = model::model_at(start);
  RunOrigin origin{start, fs::relative(start, fs::current_path() / output), identity_of(folder),
                   recipe.head_map, ""};
  const std::string map =
      recipe.head_map == "start" ? (start / "head_map.yaml").string() : recipe.head_map;
  if (map.empty() || is_named_head_map(map)) return origin;
  origin.head_map = kSavedHeadMap;
  if (folder.card.family == "oasis" && fs::exists(map)) {
    // A checkpoint can stand in for the run's model/ only if both have the same head map.
    const model::WanDitConfig dit = model::read_model_description(folder).dit;
    origin.head_map_text = nn::head_map_text(
        model::without_clip_names(nn::read_head_map(map, dit.layers, dit.num_heads)));
  }
  return origin;
}

std::string saved_head_map(const RunOrigin& origin, const fs::path& checkpoint) {
  return origin.head_map == kSavedHeadMap ? (checkpoint / kSavedHeadMap).string() : origin.head_map;
}

std::string run_provenance(std::int64_t step, int stage, const std::string& start,
                           const std::string& teacher) {
  return fmt::format("trained by oasis-train: {} steps of stage {} from {}{}", step, stage, start,
                     teacher.empty() ? "" : ", taught by " + model::teacher_name(teacher));
}

}  // namespace oasis::train
