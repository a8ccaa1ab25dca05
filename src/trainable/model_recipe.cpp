#include "trainable/model_recipe.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "config/read_value.h"
#include "core/files/home_path.h"
#include "core/precision.h"
#include "model/wan/dit_lora.h"
#include "oasis/core/error.h"
#include "trainable/trainable_oasis.h"

namespace oasis::train {

using config::ConfigNode;

const config::Words<TrainedParts>& part_names() {
  static const config::Words<TrainedParts> names = {{"dit", TrainedParts::dit},
                                                    {"decoder", TrainedParts::decoder},
                                                    {"all", TrainedParts::all},
                                                    {"adapter", TrainedParts::adapter}};
  return names;
}

const config::Words<Pretraining>& pretraining_names() {
  static const config::Words<Pretraining> names = {{"off", Pretraining::off},
                                                   {"autoencoder", Pretraining::autoencoder},
                                                   {"dit", Pretraining::dit},
                                                   {"decoder", Pretraining::decoder}};
  return names;
}

LoraOptions read_lora(const ConfigNode& node) {
  LoraOptions lora;
  read(node, "rank", lora.rank, 1, 4096);
  lora.alpha = static_cast<double>(lora.rank);
  read(node, "alpha", lora.alpha, 1e-3, 65536);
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
  node.reject_unknown();
  return lora;
}

NetworkConfig read_network(const ConfigNode& node, bool has_start, std::int64_t& scale) {
  NetworkConfig network;
  const std::int64_t of_start = scale;
  if (node.has("scale")) read(node, "scale", scale, 1, 4);
  if (has_start && scale != of_start) {
    node.fail("scale", fmt::format("scale is {}, but start is an x{} model", scale, of_start));
  }
  read(node, "channels", network.channels, 1, 1024);
  read(node, "layers", network.layers, 0, 256);
  node.reject_unknown();
  return network;
}

void read_network_settings(const ConfigNode& root, ModelRecipe& recipe) {
  recipe.encodes_lq = root.boolean("encodes_lq", false);
  recipe.replaces_encoder =
      config::small_letters(root.text("projector_init", "")) == "replace_encoder";
  if (recipe.encodes_lq && recipe.replaces_encoder) {
    root.fail("encodes_lq", "encodes_lq contradicts projector_init: replace_encoder; remove one");
  }
  if (root.has("timestep")) read(root, "timestep", recipe.timestep.emplace(), 0, 1000);
  if (root.has("sigma")) read(root, "sigma", recipe.sigma.emplace(), 0, 1);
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

SavedRecipe read_saved_recipe(const ConfigNode& root) {
  SavedRecipe recipe;
  recipe.start = path_from(root.text("start", ""));
  recipe.stage = static_cast<int>(root.integer("stage", recipe.stage));
  if (root.has("network"))
    recipe.network = read_network(root.child("network"), false, recipe.scale);
  if (root.has("lora")) recipe.lora = read_lora(root.child("lora"));
  if (root.has("train")) read(root.child("train"), "parts", recipe.parts, part_names());
  if (root.has("rho")) recipe.rho = root.number("rho");
  read(root, "pretrain", recipe.pretrain, pretraining_names());
  read(root, "projector", recipe.projector_learns, {{"learns", true}, {"frozen", false}});
  read_network_settings(root, recipe);
  const std::string map = root.text("head_map", ""), word = config::small_letters(map);
  recipe.head_map = is_named_head_map(word) ? word : path_from(map).string();
  return recipe;
}

std::map<std::string, std::string> fixed_keys(const SavedRecipe& recipe) {
  std::map<std::string, std::string> keys = {
      {"stage", std::to_string(recipe.stage)},
      {"pretrain", pretraining_names()[static_cast<std::size_t>(recipe.pretrain)].first},
      {"train.parts", part_names()[static_cast<std::size_t>(recipe.parts)].first},
      {"projector", recipe.projector_learns ? "learns" : "frozen"},
      {"encodes_lq", recipe.encodes_lq ? "true" : "false"}};
  if (recipe.replaces_encoder) keys["projector_init"] = "replace_encoder";
  if (recipe.lora) {
    const auto& targets =
        recipe.lora->targets.empty() ? model::lora_targets() : recipe.lora->targets;
    keys["lora.rank"] = fmt::to_string(recipe.lora->rank);
    keys["lora.alpha"] = fmt::to_string(recipe.lora->alpha);
    keys["lora.targets"] = fmt::format("{}", std::set(targets.begin(), targets.end()));
  }
  if (recipe.network && recipe.start.empty()) {
    keys["network.channels"] = fmt::to_string(recipe.network->channels);
    keys["network.layers"] = fmt::to_string(recipe.network->layers);
    keys["network.scale"] = fmt::to_string(recipe.scale);
  }
  return keys;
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
