#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "config/read_value.h"
#include "core/files/home_path.h"
#include "train/config/sections.h"

namespace oasis::train {
namespace {

/// Reads a list, or a single value as a list of one. Without a default, the key is required.
std::vector<std::string> one_or_more(const config::ConfigNode& node, const char* key,
                                     std::vector<std::string> items = {}) {
  if (node.has(key) || items.empty()) {
    items = node.is_list(key) ? node.texts(key) : std::vector{node.text(key)};
  }
  if (items.empty()) node.fail(key, fmt::format("evaluation.{} is an empty list", key));
  node.record(key, {config::spelled(items), config::Effect::none});
  return items;
}

}  // namespace

std::optional<EvaluationConfig> read_evaluation(const config::ConfigNode& root) {
  root.remove_if_off("evaluation");
  if (!root.has("evaluation")) return {};
  const config::ConfigNode node = root.child("evaluation");
  EvaluationConfig config;
  for (const std::string& name : one_or_more(node, "datasets")) {
    config.datasets.push_back(path_from(name));
  }
  config.metrics = fmt::to_string(fmt::join(one_or_more(node, "metrics", {"psnr", "ssim"}), ","));
  config.protocol = node.text("protocol", config.protocol);
  config.frames = node.text("frames", "");
  config.flow = node.choice<std::string>("flow", {{"raft", "raft"}, {"dis", "dis"}}, "");
  for (const auto& [key, value] :
       {std::pair{"protocol", config.protocol}, {"frames", config.frames}, {"flow", config.flow}}) {
    if (!value.empty()) node.record(key, {config::spelled(value), config::Effect::none});
  }
  node.reject_unknown();
  return config;
}

}  // namespace oasis::train
