#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace oasis::catalogue {

/// Whether `path` is a checkpoint, or the folder of a run that has saved a model or a checkpoint.
bool is_run_or_checkpoint(const std::filesystem::path& path);

/// The model folder of such a path, and empty for any other. A run gives its latest step. Logs
/// which weights it took. A checkpoint's model is written once to the temporary directory, and
/// removed at exit.
std::filesystem::path model_of_run(const std::filesystem::path& path);

/// Whether `folder` is one of those temporary models.
bool is_temporary_model(const std::filesystem::path& folder);

/// Until the next call, `model_of_run` repeats its first answer for a path. A command calls this
/// once, so that all its steps see the same weights of a run that is still training.
void pin_run_models();

/// The runs and checkpoints in `runs/`, in the working directory, and in or beside `name`.
std::vector<std::string> runs_near(const std::filesystem::path& name);

}  // namespace oasis::catalogue
