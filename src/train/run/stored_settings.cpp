#include "train/run/stored_settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <nlohmann/json.hpp>
#include <set>

#include "catalogue/saved_runs.h"
#include "config/canonical_yaml.h"
#include "core/files/input_identity.h"
#include "train/config/sections.h"
#include "train/run/failure_of.h"

namespace oasis::train {
namespace {

/// Returns the parts that the run's program supplied. Without a checkpoint, the keys tell.
Supplied supplied_to(const StoredRun& run, const config::ConfigNode& root) {
  const bool lists_samples =
      run.state && run.state->composition && run.state->composition->extensions.contains("samples");
  return {.model = !root.has("head_map") && !root.has("network") && !root.has("pretrain"),
          .losses = true,
          .samples = lists_samples || !root.has("degradation") || !root.has("data")};
}

void add_contents(const RunRecord& record, config::Settings& settings) {
  const auto add = [&settings](const char* key, const std::string& content) {
    if (settings.contains(key)) settings[key].content = short_hash(content);
  };
  if (!record.training_set.empty()) add("data.train", record.training_set);
  if (ModelIdentity start = record.start.value_or(ModelIdentity()); !start.empty()) {
    start.erase("projector.safetensors");  // The run may have fitted it, with its own seed.
    add("start", nlohmann::json(start).dump());
  }
  if (record.degradation.empty()) return;
  const config::YamlOrigin origin{std::make_shared<const std::string>("run.json"), 1};
  add("degradation", config::canonical_yaml(*config::parse_yaml(record.degradation, origin)));
}

}  // namespace

config::Settings stored_settings(const StoredRun& run, const std::filesystem::path& start) {
  const std::optional<config::ConfigNode> root = run.configuration();
  if (!root) return {};
  config::Settings settings = read_settings(*root, supplied_to(run, *root));
  for (const auto& model : {start, own_start_path(run.folder), run.folder / "model"}) {
    const auto inherit = [&] {
      ModelRecipe recipe;
      read_oasis_recipe(*root, recipe);
      record_inherited_values(recipe, read_model_description(catalogue::folder_at(model)),
                              settings);
    };
    if (!model.empty() && root->has("head_map") && failure_of(inherit).empty()) break;
  }
  if (run.state) {
    for (const auto& [key, value] : adapter_settings(run.state->adapter)) settings[key] = value;
  }
  for (const auto& [key, value] : run.record.settings) {
    settings.try_emplace(key, config::Setting{.value = {}, .is_inherited = true})
        .first->second.value = value;
  }
  add_contents(run.record, settings);
  return settings;
}

config::Settings compared_settings(const StoredRun& run) {
  config::Settings settings = stored_settings(run);
  if (settings.empty()) return settings;
  const auto add = [&settings](const char* key, const std::string& value) {
    settings[key] = {.value = value, .is_inherited = true};
  };
  if (settings.contains("optimizer.ema") && text_of(settings, "optimizer.ema") != "off") {
    const auto& recorded = run.record.settings;
    add(kEmaWarmUpSetting,
        fmt::to_string(!recorded.empty() && !recorded.contains(kEmaWarmUpSetting)));
  }
  if (!settings.contains(kAdapterEditsSetting)) add(kAdapterEditsSetting, "never");
  if (const auto script = run.folder / "script.py"; exists(script)) {
    add("script.py", fmt::format("hash {:.8}", short_hash(InputIdentity(script, {}).content())));
  }
  if (!run.state || !run.state->composition) return settings;
  const RunComposition& parts = *run.state->composition;
  std::set<std::string> losses;
  for (const auto& [step, names] : parts.loss_values) losses.insert(names.begin(), names.end());
  add("custom losses", fmt::format("[{}]", fmt::join(losses, ", ")));
  add("custom dataset", fmt::to_string(parts.extensions.contains("samples")));
  return settings;
}

}  // namespace oasis::train
