#pragma once

#include "jobs/plan/job_plan.h"
#include "jobs/upscale_file.h"

namespace oasis::jobs {

/// Upscales a video, or a folder with the frames of one: see `upscale_file`.
FileReport upscale_video(const FileOptions& options, SharedRun& shared);

}  // namespace oasis::jobs
