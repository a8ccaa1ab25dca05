#include <fmt/format.h>
#include <fmt/ranges.h>

#include "catalogue/usual_paths.h"
#include "core/files/home_path.h"
#include "train/config/sections.h"

namespace oasis::train {
namespace {

/// Reads a list, or a single value as a list of one.
std::vector<std::string> one_or_more(const config::ConfigNode& node, const char* key) {
  auto items = node.is_list(key) ? node.texts(key) : std::vector{node.text(key)};
  if (items.empty()) node.fail(key, fmt::format("evaluation.{} is an empty list", key));
  return items;
}

}  // namespace

std::optional<EvaluationConfig> read_evaluation(const config::ConfigNode& root, Missing& missing) {
  root.remove_if_off("evaluation");
  if (!root.has("evaluation")) return {};
  const config::ConfigNode node = root.child("evaluation");
  EvaluationConfig config;
  for (const std::string& name : one_or_more(node, "datasets")) {
    const auto& folder = config.datasets.emplace_back(catalogue::sample_path(path_from(name)));
    if (!exists(folder)) missing.push_back({folder, "evaluation.datasets: a test set"});
  }
  if (node.has("metrics"))
    config.metrics = fmt::to_string(fmt::join(one_or_more(node, "metrics"), ","));
  config.protocol = node.text("protocol", config.protocol);
  config.frames = node.text("frames", "");
  config.flow = node.choice<std::string>("flow", {{"raft", "raft"}, {"dis", "dis"}}, "");
  node.reject_unknown();
  return config;
}

}  // namespace oasis::train
