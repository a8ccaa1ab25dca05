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

/// Weights that a run has saved: a checkpoint, `model/` or `best/`.
struct SavedStep {
  std::int64_t step;
  std::filesystem::path path;
};

/// Lists what `run` has saved, the latest step first. `model/` precedes the checkpoint of its step.
std::vector<SavedStep> saved_steps(const std::filesystem::path& run, bool with_best);

/// Returns the model of a run or checkpoint, and nothing for any other path. A run gives its latest
/// step that is not damaged. Logs which weights it took.
std::optional<model::ModelFolder> model_of_run(const std::filesystem::path& path);

/// Opens the model folder or checkpoint at a path that `locate_model` has returned.
model::ModelFolder folder_at(const std::filesystem::path& path);

/// Like `folder_at`, but also accepts a weight file.
model::ModelFolder model_at(const std::filesystem::path& path);

/// Until the next call, `model_of_run` repeats its first answer for a path, and that checkpoint
/// stays readable if its run deletes it. A command calls this once, so that all its steps see the
/// same weights of a run that is still training.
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

/// For a checkpoint whose start model came from another run and is now missing or changed, looks
/// for that model among the other run's checkpoints. Returns the advice to append to the message,
/// or an empty string.
std::string advice_on_lost_start(const std::filesystem::path& checkpoint);

/// The runs and checkpoints in `runs/`, in the working directory, and in or beside `name`.
std::vector<std::string> runs_near(const std::filesystem::path& name);

/// The model's name for logs and reports, or its path if it has only inherited the name of the
/// model that it was made from. Stored records identify it by its name in either case.
std::string reported_name(const model::ModelFolder& model);

}  // namespace oasis::catalogue
