#include "train/run/resume_check.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <regex>
#include <string>
#include <vector>

#include "catalogue/saved_runs.h"
#include "config/yaml_merge.h"
#include "core/files/home_path.h"
#include "model/oasis/adapter.h"
#include "model/oasis/model_description.h"
#include "oasis/core/log.h"
#include "train/config/stated_settings.h"
#include "train/kinds/run_kind.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/own_start.h"
#include "train/run/run_results.h"
#include "train/start_model.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;
using KeyValues = std::map<std::string, std::string>;
using ChangedKey = std::array<std::string, 3>;  ///< the key, its old value and its new value

/// Compares two values as text or as numbers, so that "1e-3" equals "0.001".
bool same_value(const std::string& a, const std::string& b) {
  char *rest_a = nullptr, *rest_b = nullptr;
  return a == b || (std::strtod(a.c_str(), &rest_a) == std::strtod(b.c_str(), &rest_b) &&
                    *rest_a == '\0' && *rest_b == '\0');
}

std::vector<ChangedKey> differences(KeyValues before, KeyValues now) {
  for (const auto& item : before) now.emplace(item.first, "(not set)");
  std::vector<ChangedKey> changes;
  for (const auto& [key, value] : now) {
    const std::string& earlier = before.emplace(key, "(not set)").first->second;
    if (!same_value(earlier, value)) changes.push_back({key, earlier, value});
  }
  return changes;
}

/// Returns "KEY: BEFORE -> NOW" for each key whose value differs.
std::vector<std::string> changed_keys(const KeyValues& before, const KeyValues& now) {
  std::vector<std::string> lines;
  for (const auto& [key, earlier, value] : differences(before, now)) {
    lines.push_back(fmt::format("{}: {} -> {}", key, earlier, value));
  }
  return lines;
}

KeyValues stated_keys(const std::string& text) {
  return stated_settings(config::ConfigNode::parse(as_recorded(text), "the settings"));
}

/// The timestep and sigma with which `recipe` trains the start model of `config`.
KeyValues step_keys(const TrainConfig& config, const ModelRecipe& recipe) {
  const model::ModelDescription about = describe_start(config, recipe);
  return {{"timestep", fmt::to_string(about.timestep)}, {"sigma", fmt::to_string(about.sigma)}};
}

/// Returns the keys and values of the configuration `text`, together with the adapter's settings,
/// which include the defaults that `text` omits.
KeyValues keys_with_adapter(const std::string& text, const std::string& adapter) {
  KeyValues keys = model::adapter_document(as_recorded(adapter), "state.json").flattened();
  keys.merge(stated_keys(text));
  return keys;
}

/// Returns the changed adapter settings if they prevent resuming from `saved`: the adapter has
/// another name, or its trained parameters have other shapes. Otherwise returns an empty list. The
/// adapter's buffers are checked later, when they are loaded.
std::vector<std::string> adapter_conflicts(const TrainingState& saved, const TrainConfig& config) {
  KeyValues before = model::adapter_document(saved.adapter, "state.json").flattened();
  KeyValues now = model::adapter_document(as_recorded(config.adapter)).flattened();
  std::vector<std::string> changes = changed_keys(before, now);
  if (before["adapter.name"] != now["adapter.name"]) return changes;
  const auto& adapter = config.adapter_needs.instance;
  if (!adapter || !saved.composition || config.parts == TrainedParts::decoder) return {};
  std::map<std::string, std::vector<std::int64_t>> saved_shapes, shapes;
  for (const auto& parameter : saved.composition->parameters) {
    if (parameter.first.starts_with("adapter.")) saved_shapes.insert(parameter);
  }
  for (const auto& [name, tensor] : adapter_state(*adapter)) {
    if (tensor.requires_grad()) shapes["adapter." + name] = tensor.sizes().vec();
  }
  return shapes == saved_shapes ? std::vector<std::string>() : changes;
}

bool is_saved_start(const TrainConfig& config, const RunOrigin& origin) {
  if (config.start.empty()) return false;
  const model::ModelFolder start = catalogue::model_at(config.start);
  ModelIdentity saved = origin.identity;
  if (origin.start_from_run == kOwnStart && fits_projector_only_in_copy(config)) {
    // The run may have fitted the projector in its own copy of the start model, so leave the
    // projector out of the comparison.
    constexpr const char* projector = "projector.safetensors";
    if (saved.contains(projector)) saved[projector] = identity_of(start)[projector];
  }
  return has_identity(start, saved);
}

/// Whether `config` assigns other attention patterns to the DiT's heads than the checkpoint did.
/// `saved` is the checkpoint's assignment (head map): a file, or a name such as `all_global`.
bool has_other_heads(const TrainConfig& config, const std::string& saved) {
  const model::ModelDescription about = describe_start(config);
  const auto map_of = [&](const std::string& name) {
    nn::HeadMap map = nn::all_global(about.dit.layers, about.dit.num_heads);
    if (!is_named_head_map(name))
      return nn::read_head_map(name, about.dit.layers, about.dit.num_heads);
    if (name == "start") return about.head_map.value_or(map);
    map.window = about.window;
    for (auto& row : map.layers) row.assign(row.size(), name.substr(name.find('_') + 1));
    return map;
  };
  const auto is_there = [](const std::string& name) {
    return is_named_head_map(name) || fs::exists(name);
  };
  if (!is_there(saved)) return false;
  const nn::HeadMap before = map_of(saved);
  if (config.rho && config.rho != before.rho) return true;
  const std::string name = resolve_head_map(config, about, config.output);
  // If the head map (each head's attention pattern) is a missing file, the run will recompute it.
  // Count that as a change only if the checkpoint used a preset such as `all_global`.
  if (!is_there(name)) return is_named_head_map(saved);
  const nn::HeadMap now = map_of(name);
  return now.layers != before.layers || now.window != before.window;
}

/// Whether the dataset path under `key` changed only because the data was moved. Returns JSON:
///
/// - true if the old path no longer exists, or is the same folder as the new one;
/// - null (unknown) if the new path may be a copy, as it has the same place under `data.train`;
/// - false otherwise.
nlohmann::json has_data_moved(const std::string& key, const KeyValues& before,
                              const KeyValues& now) {
  if (!before.contains(key) || !now.contains(key)) return false;
  const auto path_at = [](const KeyValues& keys, const std::string& name) {
    const std::string value = keys.contains(name) ? keys.at(name) : ".";
    const auto node = config::ConfigNode::parse("path: " + value, name);
    return (fs::current_path() / path_from(node.text("path", "")) / "")
        .lexically_normal()
        .parent_path();
  };
  const fs::path from = path_at(before, key), to = path_at(now, key);
  std::error_code error;
  if (!exists(from, error) || equivalent(from, to, error)) return true;
  const bool keeps_place = from.lexically_relative(path_at(before, "data.train")) ==
                           to.lexically_relative(path_at(now, "data.train"));
  return keeps_place ? nlohmann::json() : nlohmann::json(false);
}

}  // namespace

nlohmann::json changed_settings(const std::string& before, const std::string& now,
                                const std::string& adapter_before, const std::string& adapter_now) {
  // The keys that do not affect the trained weights, apart from rounding. `data.validation` does
  // affect them, because validation clips are excluded from training.
  const std::regex neutral(
      R"(output|evaluation\..*|data\.(threads|ahead)|train\.(validat.*|best_metric|save_every|)"
      R"(keep_last|recompute|offload|stop_after_skipped|rank_timeout_seconds))");
  auto changes = nlohmann::json::array();
  const KeyValues old_keys = keys_with_adapter(before, adapter_before);
  const KeyValues new_keys = keys_with_adapter(now, adapter_now);
  for (const auto& [key, earlier, value] : differences(old_keys, new_keys)) {
    changes.push_back({{"key", key}, {"before", earlier}, {"now", value}});
    changes.back()["affects_weights"] = !std::regex_match(key, neutral);
    if (key.starts_with("data.train") || key.starts_with("data.validation")) {
      changes.back()["moved"] = has_data_moved(key, old_keys, new_keys);
    }
  }
  return changes;
}

std::vector<std::string> changes_to_the_step(const TrainConfig& config, const ResumedRun& run) {
  const auto& [checkpoint, origin, before, now] = run;
  std::vector<std::string> changes =
      changed_keys(step_keys(config, before), step_keys(config, now));
  const bool identified = !origin.identity.empty();
  if (changes.empty() && (identified || before.head_map != now.head_map || before.rho != now.rho)) {
    const std::string heads = identified
                                  ? saved_head_map(origin, checkpoint)
                                  : resolve_head_map(before, describe_start(config), config.output);
    if (has_other_heads(config, heads)) changes.push_back("head_map or rho: the run uses " + heads);
  }
  return changes;
}

void require_same_run(const TrainConfig& config, bool reports) {
  const fs::path newest = CheckpointFolder(config.output).newest_readable();
  if (newest.empty()) return;
  const TrainingState saved = read_state(newest);
  const auto saved_root = config::ConfigNode::parse(saved.config, newest / "state.json");
  const auto root = config::ConfigNode::parse(config.text, "the configuration");
  const SavedRecipe before = read_saved_recipe(saved_root), now = read_saved_recipe(root);

  std::vector<std::string> conflicts = changed_keys(fixed_keys(before), fixed_keys(now));
  const bool identified = !saved.origin.identity.empty();
  std::string advice;
  if (identified && !is_saved_start(config, saved.origin)) {
    if (conflicts.empty()) advice = catalogue::advice_on_lost_start(newest);
    conflicts.push_back(
        before.start == now.start
            ? fmt::format("start: {} has changed", now.start.string())
            : fmt::format("start: {} -> {}", before.start.string(), now.start.string()));
  }
  if (conflicts.empty()) conflicts = adapter_conflicts(saved, config);
  if (conflicts.empty()) {
    conflicts = config.kind->resume_conflicts(config, {newest, saved.origin, before, now});
  }
  if (!conflicts.empty() && conflicts.front().starts_with("lora.")) {
    advice = fmt::format(", with --set start={} to keep its progress", as_typed(config.output));
  }
  if (!conflicts.empty()) {
    throw Error(ExitCode::usage,
                fmt::format("{} holds another run ({}): restore these settings to "
                            "resume it, or choose another output{}",
                            config.output.string(), fmt::join(conflicts, "; "), advice));
  }
  if (!reports) return;
  if (has_start_changed(config, saved.origin.identity).value_or(false)) {
    log::warn(
        "start: {} now has other weights, or other settings in model.yaml, than when this run "
        "began. The run continues from its own copy; to train from the changed model, choose "
        "another output",
        now.start.string());
  }
  if (!identified && before.start != now.start) {
    log::warn(
        "start was {} and is now {}: this older checkpoint cannot tell whether they are the same "
        "model",
        before.start.string(), now.start.string());
  }
  for (const std::string& change : changed_keys(keys_with_adapter(saved.config, saved.adapter),
                                                keys_with_adapter(config.text, config.adapter))) {
    log::info("changed since step {}: {}", saved.step, change);
  }
}

void keep_stored_checkpoints(TrainConfig& config, const std::vector<std::string>& overrides,
                             bool reports) {
  const fs::path newest = CheckpointFolder(config.output).newest_readable();
  if (newest.empty() || config::sets_key(overrides, "train", "keep_last")) return;
  const auto saved = config::ConfigNode::parse(read_state(newest).config, newest / "state.json");
  std::int64_t stored = TrainConfig().keep_last;
  if (saved.has("train")) stored = saved.child("train").integer("keep_last", stored);
  if (stored <= config.keep_last) return;
  if (reports) {
    log::info(
        "keeping the run's train.keep_last of {0}, so that no checkpoint is deleted early: to "
        "lower it, pass --set train.keep_last={1}",
        stored, config.keep_last);
  }
  config.keep_last = stored;
  // Checkpoints store this text, so later resumes keep the value too.
  config.text = config::with_override(config.text, fmt::format("train.keep_last={}", stored));
}

}  // namespace oasis::train
