#include "model/user_code.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "core/files/program_hash.h"
#include "model/custom/custom_folder.h"
#include "model/oasis/adapter.h"
#include "nn/attention/builtin_patterns.h"
#include "nn/attention/mask/expression_pattern.h"

namespace oasis::model {

std::string user_code_hash(const ModelDescription& about,
                           const std::vector<std::string>& patterns) {
  const auto is_registered = [](const std::string& entry) {
    return !nn::is_builtin_pattern(entry) && !nn::is_definition(entry);
  };
  const bool has_adapter = !about.adapter.empty() && is_registered_adapter(adapter_name(about));
  return has_adapter || std::ranges::any_of(patterns, is_registered) ? program_hash() : "";
}

std::string user_code_hash(const std::vector<ModelFolder>& folders) {
  for (const ModelFolder& folder : folders) {
    if (folder.card.family == kCustomFamily) return program_hash();
    if (folder.card.family != "oasis") continue;
    const ModelDescription about = read_model_description(folder);
    std::vector<std::string> patterns;
    if (about.head_map) {
      for (const auto& layer : about.head_map->layers) {
        patterns.insert(patterns.end(), layer.begin(), layer.end());
      }
    }
    if (!user_code_hash(about, patterns).empty()) return program_hash();
  }
  return {};
}

std::string advice_on_hooks() {
  const std::set<std::string> names = adapters_in_use();
  if (names.empty()) return {};
  return fmt::format("first check the hooks of the adapter '{}'; otherwise ",
                     fmt::join(names, "' or '"));
}

}  // namespace oasis::model
