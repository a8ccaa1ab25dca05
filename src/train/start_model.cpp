#include "train/start_model.h"

#include <fmt/format.h>

#include "catalogue/install.h"
#include "catalogue/locate_model.h"
#include "catalogue/usual_paths.h"
#include "config/shipped_config.h"
#include "core/files/home_path.h"
#include "model/family.h"
#include "train/run/checkpoint_folder.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

void require_trainable(const config::ConfigNode& root, const std::string& name,
                       const std::string& family) {
  const bool per_frame = family == "realesrgan";
  if (!per_frame && family != "oasis") {
    root.fail("start", fmt::format("{} is a {} model; OASIS models and Compact networks can be "
                                   "trained",
                                   name, family));
  }
  if (per_frame && !root.has("network")) {
    root.fail("start", fmt::format("{} is a per-frame network, and this configuration trains "
                                   "OASIS: use student.yaml",
                                   name));
  }
}

/// The copy of `start` that the run in `output` was begun from, if any. It outlives a checkpoint,
/// and stays the same while another run advances.
fs::path own_copy(const fs::path& start, const fs::path& output) {
  const fs::path newest = CheckpointFolder(output).newest_readable();
  if (newest.empty() || !fs::exists(output / "start/model.yaml")) return {};
  const TrainingState saved = read_state(newest);
  const bool copied =
      saved.origin.start_from_run == "start" &&
      read_saved_recipe(config::ConfigNode::parse(saved.config, newest / "state.json")).start /
              "" ==
          start / "";
  return copied ? output / "start" : fs::path();
}

}  // namespace

StartModel find_start(const config::ConfigNode& root) {
  const std::string name = root.text("start");
  StartModel start;
  start.path = own_copy(path_from(name), path_from(root.text("output")));
  if (start.path.empty()) {
    const auto [path, entry] = catalogue::locate_model(path_from(name));
    if (path.empty()) {
      if (const model::Family* family = model::family_without_files(name)) {
        require_trainable(root, name, family->name);
      }
      if (!entry || !entry->upscales) return {path_from(name), ""};
      require_trainable(root, name, entry->convert.empty() ? "oasis" : entry->convert);
      return {entry->name, entry->name, true, entry->scale};
    }
    start.path = path;
  }
  const model::ModelCard card = model::model_at(start.path).card;
  require_trainable(root, name, card.family);
  start.known = true;
  start.scale = card.scale;
  return start;
}

MissingFile missing_start(const TrainConfig& config) {
  const std::string start = config.start.string();
  const std::string use = "start: the initial model" + catalogue::suggest_models(start);
  if (fs::exists(config.start)) {
    return {config.start / "model.yaml", use};
  }
  if (config.start.filename() == "model") {  // of an earlier run; those that ship write runs/NAME
    const fs::path run = config.start.parent_path().lexically_relative("runs");
    const fs::path name = run.string() + ".yaml";
    const bool ships = fs::exists(name) || !config::find_shipped_config(name).empty();
    return {config.start, use, ships ? "oasis-train --config " + name.string() : ""};
  }
  const bool mistyped = start != catalogue::kWanStart && config.parts == TrainedParts::dit &&
                        config.pretrain == Pretraining::off &&
                        !catalogue::nearest_model(start).empty();
  if (config.network || mistyped) return {config.start, use};
  if (config.pretrain != Pretraining::off) {
    return {config.start, use, "oasis-convert init --size mini " + start};
  }
  if (config.parts == TrainedParts::dit) {
    return {config.start, use, "oasis-convert wan " + start, kWanEntries};
  }
  if (config.parts == TrainedParts::decoder) {
    return {config.start, use, "oasis-convert student --model runs/stage2/model " + start};
  }
  return {config.start, use, "oasis-convert init " + start};
}

void apply_scale(const config::ConfigNode& root, TrainConfig& config) {
  config.data.width -= config.data.width % config.scale;
  config.data.height -= config.data.height % config.scale;
  const std::string& name = config.degradation;
  if (name == "stage1" || name == "stage2" || name == "bicubic") return;
  const std::int64_t scale =
      config::ConfigNode::load(name).child("degradation").integer("scale", config.scale);
  if (scale == config.scale) return;
  root.fail("degradation",
            fmt::format("{} has scale {}, but the model is x{}: remove its key scale{}", name,
                        scale, config.scale,
                        config.network && config.start.empty() ? ", or set network.scale" : ""));
}

}  // namespace oasis::train
