#pragma once

#include <list>

#include "catalogue/saved_runs.h"
#include "jobs/file_options.h"

namespace oasis::jobs {

/// The journal's key for `OpenModels::steps`.
inline constexpr const char* kModelSteps = "model steps";

/// A run may have trained on since an interrupted job began with it. While the result exists, the
/// run, its `model/` and its `best/` stand for the weights that the job's journal records. `batch`:
/// the output is a folder of many videos. Throws `oasis::Error` (usage) if those weights are gone.
std::list<catalogue::PinnedModel> pin_begun_models(const FileOptions& options, bool batch);

}  // namespace oasis::jobs
