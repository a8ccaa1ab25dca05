#include "train/run/ignored_changes.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <regex>

#include "core/files/home_path.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/resume_check.h"
#include "trainable/run_record.h"

namespace oasis::train {
namespace {

/// `before` and `now` are YAML values.
bool is_moved_dataset(const std::string& key, const std::string& before, const std::string& now) {
  if (!key.starts_with("data.train") && !key.starts_with("data.validation")) return false;
  if (before == "(not set)" || now == "(not set)") return false;
  const auto path_in = [&key](const std::string& value) {
    return path_from(config::ConfigNode::parse("path: " + value, key).text("path", ""));
  };
  std::error_code error;
  return !exists(path_in(before), error) || equivalent(path_in(before), path_in(now), error);
}

}  // namespace

std::string ignored_changes(const TrainConfig& config, const std::string& keys) {
  const auto newest = CheckpointFolder(config.output).newest_readable();
  const auto stored =
      newest.empty() ? read_run_record(config.output).config : read_state(newest).config;
  if (!stored) return "";
  std::string text;
  for (const auto& change : changed_settings(*stored, config.text)) {
    const std::string key = change["key"], before = change["before"], now = change["now"];
    if (change["affects_weights"].get<bool>() && std::regex_match(key, std::regex(keys)) &&
        !is_moved_dataset(key, before, now)) {
      text += fmt::format("{}{}: {} -> {}", text.empty() ? "" : "; ", key, before, now);
    }
  }
  return text;
}

}  // namespace oasis::train
