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

/// Makes `model_of_run` cache its result for each path, until this function is called again. A
/// cached checkpoint stays readable even if its run deletes it. A command calls this once, so that
/// it uses the same weights throughout, even from a run that is still training and saving new
/// checkpoints.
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

/// Returns the model that `pin_run_models` or a `PinnedModel` has pinned for `name`, if any.
std::optional<model::ModelFolder> pinned_model(const std::filesystem::path& name);

/// Helps when the model that a checkpoint's run started from is missing or has changed. If that
/// model came from an earlier run, this searches the earlier run's saved steps for the same
/// weights. Returns advice to append to the error message, or an empty string if there is no match.
std::string advice_on_lost_start(const std::filesystem::path& checkpoint);

/// Lists the training runs and checkpoints to suggest for an unknown model `name`: those in
/// `runs/`, in the working directory, in the folder `name` and in its parent.
std::vector<std::string> runs_near(const std::filesystem::path& name);

/// Returns the name to show for a model in logs and reports. A fine-tuned or merged model may still
/// carry the name of the model that it was made from; its path is then returned, to tell the two
/// apart. Stored records always use the name.
std::string reported_name(const model::ModelFolder& model);

}  // namespace oasis::catalogue
