#include "trainable/run_origin.h"

#include <fmt/format.h>

#include <cstdlib>
#include <fstream>
#include <iterator>

#include "core/files/file_hash.h"
#include "model/oasis/model_description.h"

namespace oasis::train {

namespace fs = std::filesystem;

constexpr std::string_view kTrainedBy = "trained by oasis-train: ";

ModelIdentity identity_of(const fs::path& model) {
  if (fs::is_regular_file(model)) return {{"weights", file_hash(model)}};
  const model::ModelFolder folder(model);
  ModelIdentity identity;
  for (const std::string part : {"projector", "dit", "decoder", "empty_prompt", "network"}) {
    const std::string name = part + ".safetensors";
    if (const auto listed = folder.card.files.find(name); listed != folder.card.files.end()) {
      identity.insert(*listed);
    } else if (fs::exists(model / name)) {
      identity[name] = file_hash(model / name);
    }
  }
  if (folder.card.family == "oasis") {
    identity["architecture"] = model::architecture_text(model::read_model_description(folder));
  }
  return identity;
}

RunOrigin run_origin(const ModelRecipe& recipe, const fs::path& output) {
  if (recipe.start.empty()) return {};
  const fs::path start = fs::canonical(recipe.start);
  RunOrigin origin{start, fs::relative(start, fs::current_path() / output), identity_of(start),
                   recipe.head_map, ""};
  const std::string map =
      recipe.head_map == "start" ? (start / "head_map.yaml").string() : recipe.head_map;
  if (!map.empty() && !is_named_head_map(map)) {
    std::ifstream file(map);
    origin.head_map = kSavedHeadMap;
    origin.head_map_text.assign(std::istreambuf_iterator<char>(file), {});
  }
  return origin;
}

std::string saved_head_map(const RunOrigin& origin, const fs::path& checkpoint) {
  return origin.head_map == kSavedHeadMap ? (checkpoint / kSavedHeadMap).string() : origin.head_map;
}

std::string run_provenance(std::int64_t step, int stage, const std::string& start,
                           const std::string& teacher) {
  return fmt::format("{}{} steps of stage {} from {}{}", kTrainedBy, step, stage, start,
                     teacher.empty() ? "" : ", taught by " + teacher);
}

std::int64_t step_in_provenance(const std::string& provenance) {
  if (!provenance.starts_with(kTrainedBy)) return 0;
  return std::strtoll(provenance.c_str() + kTrainedBy.size(), nullptr, 10);
}

}  // namespace oasis::train
