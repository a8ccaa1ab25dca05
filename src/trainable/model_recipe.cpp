#include "trainable/model_recipe.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "config/read_value.h"
#include "core/precision.h"
#include "model/wan/dit_lora.h"
#include "oasis/core/error.h"
#include "trainable/trainable_oasis.h"

namespace oasis::train {

using config::ConfigNode;
using config::Effect;

namespace {

LoraOptions read_lora(const ConfigNode& node) {
  LoraOptions lora;
  read(node, "rank", lora.rank, 1, 4096, Effect::model);
  lora.alpha = static_cast<double>(lora.rank);
  read(node, "alpha", lora.alpha, 1e-3, 65536, Effect::model);
  if (node.has("targets")) {
    lora.targets = node.texts("targets");
    if (lora.targets.empty()) node.fail("targets", "targets: the list is empty");
  }
  const auto& known = model::lora_targets();
  for (const std::string& target : lora.targets) {
    if (std::find(known.begin(), known.end(), target) != known.end()) continue;
    node.fail("targets",
              fmt::format("targets: '{}' is not one of {}", target, fmt::join(known, ", ")));
  }
  std::vector<std::string> in_use = known;
  std::erase_if(in_use, [&lora](const std::string& target) {
    return !lora.targets.empty() && std::ranges::count(lora.targets, target) == 0;
  });
  node.record("targets", {config::spelled(in_use), Effect::model});
  node.reject_unknown();
  return lora;
}

void read_head_map_keys(const ConfigNode& root, ModelRecipe& recipe) {
  // `require_same_run` compares the head maps themselves, so these two keys may change.
  recipe.head_map = config::small_letters(root.text("head_map"));
  root.record("head_map", {recipe.head_map});
  if (!is_named_head_map(recipe.head_map)) recipe.head_map = read_result_path(root, "head_map");
  if (root.has("rho")) read(root, "rho", recipe.rho.emplace(), 0, 1);
}

}  // namespace

void read_stage_and_seed(const ConfigNode& root, ModelRecipe& recipe) {
  std::int64_t stage = 1, seed = 0;
  read(root, "stage", stage, 1, 2, Effect::model);
  read(root, "seed", seed, 0);
  recipe.stage = static_cast<int>(stage);
  recipe.seed = static_cast<std::uint64_t>(seed);
}

Pretraining read_pretraining(const ConfigNode& root) {
  Pretraining part = Pretraining::off;
  read(root, "pretrain", part,
       {{"off", Pretraining::off},
        {"autoencoder", Pretraining::autoencoder},
        {"dit", Pretraining::dit},
        {"decoder", Pretraining::decoder}},
       Effect::model);
  return part;
}

NetworkConfig read_network(const ConfigNode& node, bool has_start, ModelRecipe& recipe) {
  const Effect effect = has_start ? Effect::unused : Effect::model;  // It has its own sizes.
  NetworkConfig network;
  read(node, "scale", recipe.scale, 1, 4, effect);
  read(node, "channels", network.channels, 1, 1024, effect);
  read(node, "layers", network.layers, 0, 256, effect);
  node.reject_unknown();
  return network;
}

bool read_oasis_recipe(const ConfigNode& root, ModelRecipe& recipe) {
  read_head_map_keys(root, recipe);
  read(root.section("train"), "parts", recipe.parts,
       {{"dit", TrainedParts::dit},
        {"decoder", TrainedParts::decoder},
        {"all", TrainedParts::all},
        {"adapter", TrainedParts::adapter}},
       Effect::model);
  read(root, "projector", recipe.projector_learns, {{"learns", true}, {"frozen", false}},
       Effect::model);
  if (root.has("lora")) recipe.lora = read_lora(root.child("lora"));
  if (root.has("timestep")) {
    read(root, "timestep", recipe.timestep.emplace(), 0, 1000, Effect::model);
  }
  if (root.has("sigma")) read(root, "sigma", recipe.sigma.emplace(), 0, 1, Effect::model);
  if (root.has("encodes_lq")) read(root, "encodes_lq", recipe.encodes_lq, Effect::model);
  const auto init = root.choice<std::string>(
      "projector_init",
      {{"keep", "keep"}, {"ridge", "ridge"}, {"replace_encoder", "replace_encoder"}}, "keep");
  recipe.replaces_encoder = init == "replace_encoder";
  root.record("projector_init", {init, recipe.replaces_encoder ? Effect::model : Effect::weights});
  if (recipe.encodes_lq && recipe.replaces_encoder) {
    root.fail("encodes_lq", "encodes_lq contradicts projector_init: replace_encoder; remove one");
  }
  return init != "keep";
}

void record_inherited_values(const ModelRecipe& recipe, model::ModelDescription start,
                             config::Settings& settings) {
  const auto record = [&settings](const char* key, const std::string& value, Effect effect) {
    settings[key] = {.value = value, .effect = effect, .is_inherited = !settings.contains(key)};
  };
  apply_network_settings(recipe, start);
  record("timestep", config::spelled(start.timestep), Effect::model);
  record("sigma", config::spelled(start.sigma), Effect::model);
  record("encodes_lq", fmt::to_string(start.encodes_lq), Effect::model);
  if (recipe.head_map != "start" || recipe.rho) return;
  const bool routes = !is_named_head_map(resolve_head_map(recipe, start, {}));
  const auto rho = routes ? kDefaultRho : start.head_map.value_or(nn::HeadMap()).rho;
  if (rho) record("rho", config::spelled(*rho), Effect::weights);
}

void apply_network_settings(const ModelRecipe& recipe, model::ModelDescription& about) {
  about.encodes_lq = recipe.encodes_lq || (about.encodes_lq && !recipe.replaces_encoder);
  if (recipe.timestep) {
    about.timestep = *recipe.timestep;
    about.sigma = about.timestep / 1000;
  }
  about.sigma = recipe.sigma.value_or(about.sigma);
  if (!recipe.adapter.empty()) about.adapter = recipe.adapter;
}

bool is_named_head_map(const std::string& name) {
  return name == "start" || name == "all_global" || name == "all_intra" || name == "all_window";
}

std::string resolve_head_map(const ModelRecipe& recipe, const model::ModelDescription& start,
                             const std::filesystem::path& output) {
  if (recipe.head_map != "start") return recipe.head_map;
  if (start.head_map && (!recipe.rho || start.head_map->rho == recipe.rho)) return recipe.head_map;
  if (!recipe.rho && (start.trained || recipe.parts == TrainedParts::decoder)) return "all_global";
  return output / "head_map.yaml";
}

void set_head_map(model::ModelDescription& about, const std::string& name,
                  const std::filesystem::path& folder) {
  const auto layers = about.dit.layers, heads = about.dit.num_heads;
  if (name == "start") {
    if (about.head_map) return;
    throw Error(
        ExitCode::usage,
        fmt::format("{} has no head_map.yaml, which head_map: start requires", folder.string()));
  }
  if (name == "all_global") {
    about.head_map.reset();  // a model without a head map has only global heads
  } else if (is_named_head_map(name)) {
    about.head_map = nn::all_global(layers, heads);
    about.head_map->window = about.window;
    for (auto& row : about.head_map->layers)
      std::ranges::fill(row, name.substr(name.find('_') + 1));
  } else {
    about.head_map = nn::read_head_map(name, layers, heads);
    about.window = about.head_map->window;
  }
}

std::unique_ptr<TrainableOasis> make_oasis(const ModelRecipe& recipe,
                                           const model::ModelFolder& start, c10::Device device,
                                           LatentTarget target) {
  const auto precision = precision_from(recipe.precision, device);
  auto model = std::make_unique<TrainableOasis>(
      start, recipe.parts, target == LatentTarget::encoder, device, precision, recipe);
  if (target == LatentTarget::projector) model->use_projected_target();
  if (!recipe.projector_learns) model->freeze("projector");
  if (recipe.lora) model->add_lora(*recipe.lora, recipe.seed);
  model->use_head_map(recipe.head_map);
  return model;
}

}  // namespace oasis::train
