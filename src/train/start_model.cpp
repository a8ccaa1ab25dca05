#include "train/start_model.h"

#include <fmt/format.h>

#include "catalogue/install.h"
#include "catalogue/locate_model.h"
#include "catalogue/saved_runs.h"
#include "catalogue/usual_paths.h"
#include "config/degradation_file.h"
#include "config/shipped_config.h"
#include "core/files/bundled_models.h"
#include "core/files/home_path.h"
#include "model/family.h"
#include "model/model_files.h"
#include "train/kinds/run_kind.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/own_start.h"
#include "trainable/stored_run.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

void require_trainable(const config::ConfigNode& root, const std::string& name,
                       const std::string& family, bool allows_per_frame) {
  const bool per_frame = family == "realesrgan";
  if (!per_frame && family != "oasis") {
    root.fail("start", fmt::format("{} is a {} model; OASIS models and Compact networks can be "
                                   "trained",
                                   name, family));
  }
  if (per_frame && !allows_per_frame) {
    root.fail("start", fmt::format("{} is a per-frame network, and this configuration trains "
                                   "OASIS: use student.yaml",
                                   name));
  }
}

StartModel locate_start(const config::ConfigNode& root, const fs::path& output,
                        bool allows_per_frame) {
  const std::string name = root.text("start");
  StartModel start;
  const fs::path own = find_own_start(path_from(name), output);
  start.path = own;
  // Look for the original start model, unless the run has a checkpoint and its own copy, `own`. If
  // the original is missing, the copy is used anyway.
  if (own.empty() || CheckpointFolder(output).steps().empty()) {
    const auto [path, entry, checkpoint] = catalogue::locate_model(path_from(name));
    if (!path.empty()) start.path = path;
    if (start.path.empty()) {
      if (const model::Family* family = model::family_without_files(name)) {
        require_trainable(root, name, family->name, allows_per_frame);
      }
      if (!entry || !entry->upscales) return {path_from(name), ""};
      require_trainable(root, name, entry->convert.empty() ? "oasis" : entry->convert,
                        allows_per_frame);
      return {entry->name, entry->name, true, entry->scale};
    }
  }
  const model::ModelCard card = catalogue::model_at(start.path).card;
  require_trainable(root, name, card.family, allows_per_frame);
  start.known = true;
  start.scale = card.scale;
  return start;
}

}  // namespace

StartModel find_start(const config::ConfigNode& root, TrainConfig& config, bool allows_per_frame) {
  StartModel start = locate_start(root, config.output, allows_per_frame);
  config.start = start.path;
  config.scale = start.scale;
  return start;
}

bool has_wan_encoder(const fs::path& model) { return model_has(model, "vae_encoder.safetensors"); }

bool model_has(const fs::path& model, const char* name) {
  if (fs::exists(model / name)) return true;
  const bool is_checkpoint = catalogue::pinned_model(model) || fs::exists(model / "state.json");
  return is_checkpoint && has_file(catalogue::folder_at(model), name);
}

model::ModelDescription describe_start(const TrainConfig& config) {
  return model::read_model_description(catalogue::folder_at(config.start));
}

model::ModelDescription describe_start(const TrainConfig& config, const ModelRecipe& settings) {
  model::ModelDescription about = describe_start(config);
  apply_network_settings(settings, about);
  return about;
}

bool fits_projector_only_in_copy(const TrainConfig& config) {
  return is_bundled_model(config.start) ||
         (config.replaces_encoder && !model::projector_is_fit(catalogue::folder_at(config.start)));
}

fs::path original_start(const TrainConfig& config) {
  const fs::path found = catalogue::locate_model(stated_start(config)).path;
  if (!found.empty()) return found;
  throw Error(ExitCode::usage, fmt::format("start: {} is missing", stated_start(config).string()));
}

MissingFile missing_start(const TrainConfig& config) {
  const std::string start = config.start.string();
  const fs::path newest = StoredRun(config.output).checkpoint;
  const std::string advice = newest.empty() ? "" : catalogue::advice_on_lost_start(newest);
  if (!advice.empty()) return {config.start, "start: the initial model" + advice};
  const std::string use = "start: the initial model" + catalogue::suggest_models(start);
  if (fs::exists(config.start)) {
    return {config.start / "model.yaml", use};
  }
  // A folder runs/NAME/model is the output of an earlier run, so suggest training NAME.yaml first.
  if (config.start.filename() == "model") {
    const fs::path run = config.start.parent_path().lexically_relative("runs");
    const fs::path name = run.string() + ".yaml";
    const bool ships = fs::exists(name) || !config::find_shipped_config(name).empty();
    return {config.start, use, ships ? "oasis-train --config " + as_typed(name) : ""};
  }
  MissingFile missing{config.start, use};
  config.kind->explain_missing_start(config, missing);
  return missing;
}

void apply_scale(const config::ConfigNode& root, TrainConfig& config) {
  config.data.width -= config.data.width % config.scale;
  config.data.height -= config.data.height % config.scale;
  const std::string& name = config.degradation;
  if (name == "stage1" || name == "stage2" || name == "bicubic") return;
  const std::int64_t scale =
      config::load_degradation(name).child("degradation").integer("scale", config.scale);
  if (scale == config.scale) return;
  const char* advice = root.has("network") && config.start.empty() ? ", or set network.scale" : "";
  root.fail("degradation",
            fmt::format("{} has scale {}, but the model is x{}: remove its key scale{}", name,
                        scale, config.scale, advice));
}

}  // namespace oasis::train
