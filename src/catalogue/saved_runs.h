#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "model/model_folder.h"

namespace oasis::catalogue {

/// Whether `path` is a checkpoint, or the folder of a run that has saved a model or a checkpoint.
bool is_run_or_checkpoint(const std::filesystem::path& path);

/// Returns the run folder that `path` belongs to. `path` may be the run folder itself, or its
/// `model/`, `best/` or one of its checkpoints, even a deleted one. Returns an empty path if there
/// is no such run.
std::filesystem::path run_of(const std::filesystem::path& path);

/// One set of weights that a training run has saved: a checkpoint, its final `model/` or its
/// `best/`.
struct SavedStep {
  std::int64_t step;
  std::filesystem::path path;
};

/// Lists the checkpoints and the final `model/` of `run`, and its `best/` if `with_best` is set.
/// The latest step comes first, and `model/` comes before a checkpoint of the same step.
std::vector<SavedStep> saved_steps(const std::filesystem::path& run, bool with_best);

/// Opens the model in a training run's folder or in a checkpoint, and returns nothing for any other
/// path. For a run, it opens the latest saved step that is not damaged. Logs which weights it
/// chose.
std::optional<model::ModelFolder> model_of_run(const std::filesystem::path& path);

/// Opens the model folder or checkpoint at a path that `locate_model` has returned.
model::ModelFolder folder_at(const std::filesystem::path& path);

/// Like `folder_at`, but also accepts a weight file.
model::ModelFolder model_at(const std::filesystem::path& path);

/// Clears and enables the cache of `model_of_run`, so that each run folder keeps resolving to the
/// same weights, even while the run saves or deletes checkpoints. Call it at the start of a
/// command.
void pin_run_models();

/// While this object exists, `model_of_run(name)` returns `model`.
class PinnedModel {
 public:
  PinnedModel(std::filesystem::path name, const model::ModelFolder& model);
  ~PinnedModel();
  PinnedModel(const PinnedModel&) = delete;
  PinnedModel& operator=(const PinnedModel&) = delete;

 private:
  std::filesystem::path name_;
};

/// Returns the model that is fixed for the path `name`, by the cache of `model_of_run` or by a
/// `PinnedModel`, if any.
std::optional<model::ModelFolder> pinned_model(const std::filesystem::path& name);

/// Returns advice to append to the error that a checkpoint's start model is missing or has changed.
/// The advice names an identical model among the saved steps of the run that produced the start
/// model. It is empty if there is none.
std::string advice_on_lost_start(const std::filesystem::path& checkpoint);

/// Lists the training runs and checkpoints to suggest for an unknown model `name`: those in
/// `runs/`, in the working directory, in the folder `name` and in its parent.
std::vector<std::string> runs_near(const std::filesystem::path& name);

/// Returns the name to show for a model in logs and reports. If a fine-tuned or merged model still
/// carries its base model's name, this returns its path instead, to tell the two apart.
std::string reported_name(const model::ModelFolder& model);

}  // namespace oasis::catalogue
