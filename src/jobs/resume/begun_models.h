#pragma once

#include <list>

#include "catalogue/saved_runs.h"
#include "jobs/file_options.h"

namespace oasis::jobs {

/// The journal's key for `OpenModels::steps`.
inline constexpr const char* kModelSteps = "model steps";

/// Pins the weights that an interrupted job began with, because their training run may have
/// advanced since. While the returned pins live, the run, its `model/` and its `best/` resolve to
/// the weights that the job's journal records. `batch` means that the output is a folder of many
/// videos. Throws `oasis::Error` (usage) if those weights are gone.
std::list<catalogue::PinnedModel> pin_begun_models(const FileOptions& options, bool batch);

}  // namespace oasis::jobs
