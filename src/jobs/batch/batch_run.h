#pragma once

#include "jobs/batch/find_inputs.h"
#include "jobs/upscale_file.h"

namespace oasis::jobs {

/// Upscales any input but a single video, by the `BatchRules` of its kind. See `upscale_file`.
FileReport upscale_batch(const FileOptions& options, const FoundInputs& found);

}  // namespace oasis::jobs
