#pragma once

#include <c10/core/Device.h>

#include <cstdint>

#include "infer/run/models.h"
#include "jobs/distillation_job.h"

// Time estimates, from short runs on this machine.
namespace oasis::jobs {

/// The size at which frames of size `frame` are timed. A CPU's time is proportional to the pixels,
/// so a crop suffices. On a GPU a crop would measure kernel launches: frames are timed whole, in
/// the tiles of the real run, up to about 1080p.
Size trial_size(c10::Device device, Size frame);

/// Seconds that `scenes` takes per frame of size `frame`, timed on a scene of at least `frames`
/// frames of noise of size `trial`.
double seconds_per_frame(infer::SceneModel& scenes, Size frame, Size trial, std::int64_t frames);

/// Seconds per frame of size `frame` for `models` with the settings `scene`, timed at `trial_size`.
double seconds_per_frame(const infer::Models& models, infer::SceneSettings scene, Size frame);

/// Seconds per frame of the whole pipeline of `job` with `models`, encoder included, timed on
/// excerpts of its video of `frames` frames. The output goes to a temporary folder.
double rehearse(const DistillationJob& job, const infer::Models& models, std::int64_t frames);

}  // namespace oasis::jobs
