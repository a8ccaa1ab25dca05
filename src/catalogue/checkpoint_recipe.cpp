#include "catalogue/checkpoint_recipe.h"

#include <fmt/format.h>

#include <vector>

#include "catalogue/install.h"
#include "model/family.h"
#include "oasis/core/log.h"

namespace oasis::catalogue {
namespace {

namespace fs = std::filesystem;

class SavedRun {
 public:
  SavedRun(const fs::path& checkpoint, const train::TrainingState& state)
      : checkpoint_(checkpoint),
        origin_(state.origin),
        run_(run_of_checkpoint(checkpoint)),
        saved_(train::read_saved_recipe(state)) {}

  train::SavedRecipe recipe() const {
    train::SavedRecipe saved = saved_;
    if (saved.pretrain != train::Pretraining::off) {
      refuse(
          "this is a checkpoint of pretraining, which cannot upscale: finish the run, and train "
          "stage 1 from its model");
    }
    if (saved.start.empty() && !saved.network) {
      refuse(
          "this is a checkpoint of a custom model, from a release that did not name its "
          "parameters: resume the run, or use its model/ folder");
    }
    if (!saved.start.empty()) saved.start = find_start(saved.start);
    if (!saved.network) saved.head_map = find_head_map(saved);
    return saved;
  }

 private:
  [[noreturn]] void refuse(const std::string& why) const {
    throw Error(ExitCode::usage, fmt::format("{}: {}", checkpoint_.string(), why));
  }

  /// Returns the directory in which the run was started, inferred from its `output` setting.
  fs::path working_directory() const {
    return (run_ / fs::path(".").lexically_relative(saved_.output.lexically_normal()))
        .lexically_normal();
  }

  /// Returns the existing paths at which the run's start model may now be, the likeliest first.
  /// `start` is its path or name in the configuration; the run or the model may have moved since.
  std::vector<fs::path> start_candidates(const fs::path& start) const {
    const fs::path own = train::own_start_path(run_);
    std::vector<fs::path> paths;
    if (fs::exists(run_ / train::kOwnStart / train::kStartSource)) paths.push_back(own);
    if (!origin_.start.empty()) {
      paths.insert(paths.end(), {run_ / origin_.start_from_run, origin_.start});
    }
    const auto known = Catalogue::load();
    // If `start` names a catalogue model, also try the run's own copy of it, which older releases
    // made without a source.txt.
    if (known.find((start / "").parent_path().filename()) != nullptr) paths.push_back(own);
    paths.insert(paths.end(), {working_directory() / start, start});
    if (const Entry* entry = known.find(start)) paths.push_back(installed(*entry));
    std::erase_if(paths, [](const fs::path& path) {
      return path.empty() || !(fs::is_regular_file(path) || fs::exists(path / "model.yaml"));
    });
    return paths;
  }

  fs::path find_start(const fs::path& start) const {
    const auto candidates = start_candidates(start);
    if (candidates.empty()) {
      throw LostStart(fmt::format(
          "{}: its start model {} is missing: restore it, or work in the directory of the training",
          checkpoint_.string(), origin_.start.empty() ? start.string() : origin_.start));
    }
    fs::path likeliest = candidates.front().lexically_normal();
    if (origin_.start.empty()) {
      log::warn(
          "{}: this older checkpoint does not identify its start model; assuming that it is {}, "
          "unchanged",
          checkpoint_.string(), likeliest.string());
      return likeliest;
    }
    for (const fs::path& path : candidates) {
      if (train::has_identity(model::model_at(path), origin_.identity)) return path;
    }
    throw LostStart(
        fmt::format("{}: its start model {} has changed since the run began: restore the original",
                    checkpoint_.string(), likeliest.string()));
  }

  std::string find_head_map(const train::SavedRecipe& saved) const {
    if (!origin_.head_map.empty()) return train::saved_head_map(origin_, checkpoint_);
    if (train::is_named_head_map(saved.head_map)) {
      return train::resolve_head_map(saved, model::read_model_description(saved.start), run_);
    }
    for (const fs::path& path : {working_directory() / saved.head_map, fs::path(saved.head_map)}) {
      if (fs::exists(path)) return path.lexically_normal();
    }
    refuse(fmt::format(
        "its head map {} is missing: restore it, or work in the directory of the training",
        saved.head_map));
  }

  fs::path checkpoint_;
  train::RunOrigin origin_;
  fs::path run_;
  train::SavedRecipe saved_;
};

}  // namespace

fs::path run_of_checkpoint(const fs::path& checkpoint) {
  return fs::weakly_canonical(fs::absolute(checkpoint)).parent_path().parent_path();
}

train::SavedRecipe checkpoint_recipe(const fs::path& checkpoint,
                                     const train::TrainingState& state) {
  return SavedRun(checkpoint, state).recipe();
}

}  // namespace oasis::catalogue
