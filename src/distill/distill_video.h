#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "jobs/distillation_job.h"
#include "jobs/learning_plan.h"

namespace oasis::distill {

using jobs::LearningPlan;

/// Returns the folder of the bundled student network, from which distillation starts by default, or
/// an empty path if there is none.
std::filesystem::path shipped_student();

/// The options of `--like`: which model to distil, and how.
struct LikeOptions {
  std::string teacher;  ///< The model to distil, as `--model` names it.
  /// The model folder with the student's initial weights; empty: train from scratch.
  std::filesystem::path start = shipped_student();
  /// The numbers of patches and steps; none: derived from measured speeds.
  std::optional<LearningPlan> plan = {};
};

/// Trains a small student network on the teacher's output for patches of a video, and returns its
/// folder, `<output>.student`. An existing student with the same fingerprint is reused, and an
/// interrupted distillation resumes. Returns the teacher's name instead if the teacher alone is
/// fast enough. Logs the estimated times and the student's PSNR against the teacher. The student
/// has the teacher's scale. Training ends early if the upscaling would otherwise miss
/// `job.deadline`. Throws `oasis::Error`.
std::string distill_video(const jobs::DistillationJob& job, const LikeOptions& like);

}  // namespace oasis::distill
