#pragma once

#include "jobs/plan/job_plan.h"
#include "jobs/upscale_file.h"

namespace oasis::jobs {

/// Shown with the progress after the last frame is upscaled, while the encoder catches up.
inline constexpr const char* kFinishingNote = "finishing the video";

/// Upscales a video, or a folder with the frames of one: see `upscale_file`.
FileReport upscale_video(const FileOptions& options, SharedRun& shared);

}  // namespace oasis::jobs
