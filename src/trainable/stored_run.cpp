#include "trainable/stored_run.h"

#include <exception>
#include <utility>

#include "config/read_value.h"
#include "core/files/home_path.h"

namespace oasis::train {

StoredRun::StoredRun(std::filesystem::path run, std::int64_t least_step)
    : folder(std::move(run)), record(read_run_record(folder)) {
  auto steps = checkpoint_steps(folder / "checkpoints");
  for (; !state && !steps.empty() && steps.back() >= least_step; steps.pop_back()) {
    const auto path = folder / "checkpoints" / checkpoint_name(steps.back());
    try {
      state = read_state(path);
    } catch (const std::exception&) {
      continue;  // A resume reports the damaged checkpoints.
    }
    checkpoint = path;
    record_checkpoint(*state, record);
  }
}

std::optional<config::ConfigNode> StoredRun::configuration() const {
  if (record.config.value_or("").empty()) return {};
  return config::ConfigNode::parse(*record.config,
                                   state ? checkpoint / "state.json" : folder / "run.json");
}

void record_checkpoint(const TrainingState& state, RunRecord& record) {
  record.config = state.config;
  record.settings = state.settings;
  record.start = state.origin.identity;
  record.degradation = state.degradation_settings;
  record.training_set = state.training_set;
}

SavedRecipe read_saved_recipe(const TrainingState& state) {
  const auto root = config::ConfigNode::parse(state.config, "state.json");
  SavedRecipe recipe;
  recipe.precision = state.precision;
  recipe.adapter = state.adapter;
  recipe.output = root.text("output", "");
  recipe.start = path_from(root.text("start", ""));
  recipe.teacher = root.text("teacher", "");
  read_stage_and_seed(root, recipe);
  recipe.pretrain = read_pretraining(root);
  if (root.has("network")) {
    recipe.network = read_network(root.child("network"), root.has("start"), recipe);
  }
  if (root.has("head_map")) read_oasis_recipe(root, recipe);
  double adversarial = 0;
  read_or_off(root.section("loss"), "adversarial", adversarial);
  recipe.has_discriminator = adversarial > 0;
  return recipe;
}

std::string selection_metric(const TrainingState& state) {
  if (state.best_metric != "lpips") return state.best_metric;
  const auto loss = config::ConfigNode::parse(state.config, "state.json").section("loss");
  return config::small_letters(loss.text("lpips", "vgg")) == "vgg" ? "lpips_vgg" : "lpips";
}

}  // namespace oasis::train
