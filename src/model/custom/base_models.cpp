#include "model/custom/base_models.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <vector>

#include "config/yaml_merge.h"
#include "core/files/input_identity.h"
#include "model/model_files.h"
#include "model/oasis/network_loads.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::model {
namespace {

std::string hash_of_base(const ModelFolder& base) {
  auto files = base.checkpoint ? base.checkpoint->identity() : base.card.files;
  if (files.empty()) {
    for (const std::string& name : weight_files(base)) files[name] = hash_of_file(base, name);
  }
  const ModelDescription about = read_model_description(base);
  std::string text = architecture_text(about);
  for (const auto& [name, hash] : files) text += fmt::format("{}={} ", name, hash);
  const nn::HeadMap map = about.head_map.value_or(nn::HeadMap());
  for (const auto& layer : map.layers) text += fmt::format("{};", fmt::join(layer, ","));
  return short_hash(text);
}

/// Returns the "path" or the "hash" of each recorded base.
std::vector<std::string> of_each_base(const std::string& yaml, const char* key) {
  const auto root = config::ConfigNode::parse(yaml.empty() ? "{}" : yaml, "the record of bases");
  std::vector<std::string> values;
  if (!root.has("bases")) return values;
  for (const config::ConfigNode& base : root.items("bases")) values.push_back(base.text(key));
  return values;
}

}  // namespace

std::string record_bases(const NetworkLoads& observed) {
  std::string list;
  for (const NetworkLoads::Load& load : observed.loads) {
    list += fmt::format("{}{{path: {}, hash: \"{}\"}}", list.empty() ? "" : ", ",
                        config::quoted_yaml(load.folder.path), hash_of_base(load.folder));
  }
  return list.empty() ? "" : fmt::format("bases: [{}]\n", list);
}

void warn_of_changed_bases(const std::string& saved, const std::string& now,
                           const std::string& owner) {
  const std::vector<std::string> hashes = of_each_base(saved, "hash");
  if (hashes.empty() || hashes == of_each_base(now, "hash")) return;
  log::warn(
      "{}: its base model has changed since it was trained, so its output will differ. The "
      "program now loads [{}]; restore the weights and settings that were in {}",
      owner, fmt::join(of_each_base(now, "path"), ", "),
      fmt::join(of_each_base(saved, "path"), ", "));
}

std::string present_base_hashes(const std::string& saved) {
  std::string hashes;
  for (const std::string& path : of_each_base(saved, "path")) {
    try {
      hashes += hash_of_base(ModelFolder(path));
    } catch (const Error&) {
      hashes += '-';  // If the factory still needs this folder, it reports the problem.
    }
  }
  return hashes;
}

}  // namespace oasis::model
