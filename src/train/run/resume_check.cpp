#include "train/run/resume_check.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <string>
#include <vector>

#include "catalogue/saved_runs.h"
#include "config/yaml_merge.h"
#include "core/files/home_path.h"
#include "model/oasis/adapter.h"
#include "model/oasis/model_description.h"
#include "oasis/core/log.h"
#include "train/kinds/run_kind.h"
#include "train/run/own_start.h"
#include "train/run/run_results.h"
#include "train/run/stored_settings.h"
#include "train/start_model.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;
using config::Effect;
using config::Settings;

/// Returns the settings of `run`, and those of `config` as it would store them.
std::pair<Settings, Settings> settings_then_and_now(const StoredRun& run,
                                                    const TrainConfig& config) {
  Settings before = stored_settings(run, config.start), now = config.settings;
  for (auto& [key, setting] : now) setting.value = as_recorded(setting.value);
  if (!run.state) return {before, now};
  // The first releases had no key for the layout, and read every file as an HQ clip.
  if (run.state->layout.empty() || run.state->layout == "files") {
    before["data.layout"].value = "files";
  }
  return {before, now};
}

/// Returns the changed model settings, which prevent resuming. Keys that the user has set come
/// before inherited ones.
std::vector<config::Change> model_conflicts(const Settings& before, const Settings& now) {
  auto found = changes(before, now, Effect::model);
  std::ranges::stable_partition(found, [&now](const config::Change& change) {
    return !now.contains(change.key) || !now.at(change.key).is_inherited;
  });
  return found;
}

/// Returns the changed adapter settings if they prevent resuming from `saved`: the adapter has
/// another name, or its trained parameters have other shapes. Otherwise returns an empty list. The
/// adapter's buffers are checked later, when they are loaded.
std::vector<config::Change> adapter_conflicts(const TrainingState& saved,
                                              const TrainConfig& config) {
  const Settings before = adapter_settings(saved.adapter);
  const Settings now = adapter_settings(as_recorded(config.adapter));
  if (text_of(before, "adapter.name") != text_of(now, "adapter.name")) return changes(before, now);
  const auto& adapter = config.adapter_needs.instance;
  if (!adapter || !saved.composition || config.parts == TrainedParts::decoder) return {};
  std::map<std::string, std::vector<std::int64_t>> saved_shapes, shapes;
  for (const auto& parameter : saved.composition->parameters) {
    if (parameter.first.starts_with("adapter.")) saved_shapes.insert(parameter);
  }
  for (const auto& [name, tensor] : adapter_state(*adapter)) {
    if (tensor.requires_grad()) shapes["adapter." + name] = tensor.sizes().vec();
  }
  return shapes == saved_shapes ? std::vector<config::Change>() : changes(before, now);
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

bool is_dataset(const std::string& key) {
  return key.starts_with("data.train") || key.starts_with("data.validation");
}

/// Whether the dataset path under `key` changed only because the data was moved. Returns JSON:
///
/// - true if the old path no longer exists, or is the same folder as the new one;
/// - null (unknown) if the new path may be a copy, as it has the same place under `data.train`;
/// - false otherwise.
nlohmann::json has_data_moved(const std::string& key, const Settings& before, const Settings& now) {
  if (!before.contains(key) || !now.contains(key)) return false;
  const auto path_at = [](const Settings& settings, const std::string& name) {
    return (fs::current_path() / text_of(settings, name) / "").lexically_normal().parent_path();
  };
  const fs::path from = path_at(before, key), to = path_at(now, key);
  std::error_code error;
  if (!exists(from, error) || equivalent(from, to, error)) return true;
  const bool keeps_place = from.lexically_relative(path_at(before, "data.train")) ==
                           to.lexically_relative(path_at(now, "data.train"));
  return keeps_place ? nlohmann::json() : nlohmann::json(false);
}

}  // namespace

nlohmann::json changed_keys(const Settings& before, const Settings& now) {
  auto list = nlohmann::json::array();
  for (const auto& [key, earlier, value, effect] : changes(before, now)) {
    list.push_back({{"key", key},
                    {"before", earlier},
                    {"now", value},
                    {"affects_weights", effect >= Effect::weights}});
    if (is_dataset(key)) list.back()["moved"] = has_data_moved(key, before, now);
  }
  return list;
}

nlohmann::json changed_keys(const StoredRun& run, const TrainConfig& config) {
  const auto [before, now] = settings_then_and_now(run, config);
  return changed_keys(before, now);
}

std::vector<config::Change> changes_of_weights(const TrainConfig& config, const StoredRun& run) {
  const auto both = settings_then_and_now(run, config);
  if (both.first.empty()) return {};
  auto found = changes(both.first, both.second, Effect::weights);
  std::erase_if(found, [&both](const config::Change& change) {
    return is_dataset(change.key) && has_data_moved(change.key, both.first, both.second) == true;
  });
  return found;
}

std::vector<std::string> changes_to_the_heads(const TrainConfig& config, const StoredRun& run) {
  const RunOrigin& origin = run.state->origin;
  const SavedRecipe before = read_saved_recipe(*run.state);
  const bool identified = !origin.identity.empty();
  if (!identified && before.head_map == config.head_map && before.rho == config.rho) return {};
  const std::string heads = identified
                                ? saved_head_map(origin, run.checkpoint)
                                : resolve_head_map(before, describe_start(config), config.output);
  if (!has_other_heads(config, heads)) return {};
  return {"head_map or rho: the run uses " + heads};
}

void require_same_run(const TrainConfig& config, const StoredRun& run, bool reports) {
  if (!run.state) return;
  const TrainingState& saved = *run.state;
  const auto [before, now] = settings_then_and_now(run, config);
  const std::string start_before = text_of(before, "start"), start_now = text_of(now, "start");

  std::vector<std::string> conflicts;
  const auto add_conflicts = [&conflicts](const std::vector<config::Change>& found) {
    if (!found.empty()) conflicts.push_back(describe(found));
  };
  add_conflicts(model_conflicts(before, now));
  const bool identified = !saved.origin.identity.empty();
  std::string advice;
  if (identified && !is_saved_start(config, saved.origin)) {
    if (conflicts.empty()) advice = catalogue::advice_on_lost_start(run.checkpoint);
    conflicts.push_back(start_before == start_now
                            ? fmt::format("start: {} has changed", start_now)
                            : fmt::format("start: {} -> {}", start_before, start_now));
  }
  if (conflicts.empty()) add_conflicts(adapter_conflicts(saved, config));
  if (conflicts.empty()) conflicts = config.kind->resume_conflicts(config, run);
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
        start_now);
  }
  if (!identified && start_before != start_now) {
    log::warn(
        "start was {} and is now {}: this older checkpoint cannot tell whether they are the same "
        "model",
        start_before, start_now);
  }
  for (const config::Change& change : changes(before, now)) {
    log::info("changed since step {}: {}", saved.step, config::describe({change}));
  }
}

void keep_stored_checkpoints(TrainConfig& config, const StoredRun& run,
                             const std::vector<std::string>& overrides, bool reports) {
  if (!run.state || config::sets_key(overrides, "train", "keep_last")) return;
  const std::int64_t stored = std::atoll(text_of(stored_settings(run), "train.keep_last").c_str());
  if (stored <= config.keep_last) return;
  if (reports) {
    log::info(
        "keeping the run's train.keep_last of {0}, so that no checkpoint is deleted early: to "
        "lower it, pass --set train.keep_last={1}",
        stored, config.keep_last);
  }
  config.keep_last = stored;
  config.settings["train.keep_last"].value = fmt::to_string(stored);
}

}  // namespace oasis::train
