#include "catalogue/checkpoint_model.h"

#include <ATen/Functions.h>
#include <c10/core/InferenceMode.h>
#include <fmt/format.h>

#include <string>
#include <vector>

#include "catalogue/install.h"
#include "config/read_value.h"
#include "oasis/core/log.h"
#include "trainable/saved_state.h"

namespace oasis::catalogue {
namespace {

namespace fs = std::filesystem;

class SavedRun {
 public:
  explicit SavedRun(const fs::path& checkpoint)
      : checkpoint_(checkpoint),
        state_(train::read_checkpoint(checkpoint)),
        run_(fs::weakly_canonical(checkpoint).parent_path().parent_path()),
        config_(config::ConfigNode::parse(state_.config, checkpoint / "state.json")) {}

  void write_model(const fs::path& out) const {
    const train::ModelRecipe saved = recipe();
    const auto model = train::make_upscaler(saved, c10::kCPU, train::LatentTarget::none);
    const checkpoint::StateDict ema =
        state_.shards.front().contains("ema") ? weights("ema", *model) : checkpoint::StateDict();
    model->save(out, weights("master", *model), ema,
                train::run_provenance(state_.step, saved.stage, model->origin(),
                                      config_.text("teacher", "")));
  }

 private:
  [[noreturn]] void refuse(const std::string& why) const {
    throw Error(ExitCode::usage, fmt::format("{}: {}", checkpoint_.string(), why));
  }

  train::ModelRecipe recipe() const {
    train::ModelRecipe saved = train::read_saved_recipe(config_);
    if (saved.pretrain != train::Pretraining::off) {
      refuse(
          "this is a checkpoint of pretraining, which cannot upscale: finish the run, and train "
          "stage 1 from its model");
    }
    if (saved.start.empty() && !saved.network) {
      refuse(
          "this is a checkpoint of a custom model: only the program that trained it can load it");
    }
    saved.precision = state_.precision;
    if (!state_.origin.start.empty()) {
      saved.start = identified_start(saved.start);
    } else if (!saved.start.empty()) {
      saved.start = existing(start_candidates(saved.start), saved.start, "start model");
      log::warn(
          "{}: this older checkpoint does not identify its start model; assuming that it is {}, "
          "unchanged",
          checkpoint_.string(), saved.start.string());
    }
    if (saved.network) return saved;
    if (!state_.origin.head_map.empty()) {
      saved.head_map = train::saved_head_map(state_.origin, checkpoint_);
    } else if (train::is_named_head_map(saved.head_map)) {
      saved.head_map = train::resolve_head_map(saved, run_);
    } else {
      saved.head_map = existing({working_directory() / saved.head_map, saved.head_map},
                                saved.head_map, "head map");
    }
    return saved;
  }

  /// That of the run, as far as its `output` tells.
  fs::path working_directory() const {
    const fs::path output = config_.text("output", "");
    return (run_ / fs::path(".").lexically_relative(output.lexically_normal())).lexically_normal();
  }

  /// The models that `start` may have meant, the likeliest first.
  std::vector<fs::path> start_candidates(const fs::path& start) const {
    std::vector<fs::path> paths;
    if (!state_.origin.start.empty())
      paths = {run_ / state_.origin.start_from_run, state_.origin.start};
    const auto known = Catalogue::load();
    // A bundled model gets its projector in a copy.
    if (known.find((start / "").parent_path().filename()) != nullptr)
      paths.push_back(run_ / "start");
    paths.insert(paths.end(), {working_directory() / start, start});
    if (const Entry* entry = known.find(start)) paths.push_back(installed(*entry));
    std::erase_if(paths, [](const fs::path& path) {
      return path.empty() || !(fs::is_regular_file(path) || fs::exists(path / "model.yaml"));
    });
    return paths;
  }

  fs::path existing(const std::vector<fs::path>& candidates, const fs::path& name,
                    const char* what) const {
    for (const fs::path& path : candidates) {
      if (fs::exists(path)) return path.lexically_normal();
    }
    refuse(fmt::format("its {} {} is missing: restore it, or work in the directory of the training",
                       what, name.string()));
  }

  fs::path identified_start(const fs::path& start) const {
    const auto candidates = start_candidates(start);
    for (const fs::path& path : candidates) {
      if (train::identity_of(path) == state_.origin.identity) return path;
    }
    refuse(fmt::format("its start model {} has changed since the run began: restore the original",
                       existing(candidates, state_.origin.start, "start model").string()));
  }

  /// The shards hold the model's parameters in order, then those of the losses, then padding.
  checkpoint::StateDict weights(const std::string& kind, const train::TrainableModel& model) const {
    std::vector<at::Tensor> parts;
    for (const checkpoint::StateDict& shard : state_.shards) {
      if (!shard.contains(kind))
        refuse(fmt::format("a shard lacks '{}': use another checkpoint", kind));
      parts.push_back(shard.at(kind).flatten());
    }
    const at::Tensor flat = parts.size() == 1 ? parts.front() : at::cat(parts);
    std::int64_t count = 0;
    for (const auto& item : model.trained()) count += item.second.numel();
    double adversarial = 0;
    if (config_.has("loss")) config::read_or_off(config_.child("loss"), "adversarial", adversarial);
    const bool may_have_more =
        adversarial > 0 || !state_.origin.start.empty() || !config_.has("start");
    if (flat.numel() < count || (!may_have_more && flat.numel() >= count + std::ssize(parts))) {
      refuse(
          fmt::format("it holds {} parameters, but its start model trains {}: restore the original",
                      flat.numel(), count));
    }
    checkpoint::StateDict named;
    for (std::int64_t first = 0; const auto& [name, parameter] : model.trained()) {
      named.emplace(name, flat.narrow(0, first, parameter.numel()).view(parameter.sizes()));
      first += parameter.numel();
    }
    return named;
  }

  fs::path checkpoint_;
  train::TrainingState state_;
  fs::path run_;
  config::ConfigNode config_;
};

}  // namespace

void write_checkpoint_model(const fs::path& checkpoint, const fs::path& out) {
  const c10::InferenceMode ordinary_tensors(false);
  SavedRun(checkpoint).write_model(out);
}

}  // namespace oasis::catalogue
