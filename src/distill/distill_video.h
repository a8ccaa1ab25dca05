#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "jobs/distillation_job.h"
#include "jobs/learning_plan.h"

namespace oasis::distill {

using jobs::LearningPlan;

/// The small network that ships with the program, from which others learn on; empty: none does.
std::filesystem::path shipped_student();

/// Whose images a video is to get, and how.
struct LikeOptions {
  std::string teacher;                              ///< as `--model` names it
  std::filesystem::path start = shipped_student();  ///< model folder; empty: a new network
  std::optional<LearningPlan> plan = {};            ///< none: by times that are measured
};

/// Has a small network learn from what the teacher makes of patches of a video, and returns its
/// folder, `<output>.student`. One that is there and has learned the same is taken as it is, and a
/// learning that was stopped goes on. The teacher's own name where that is as quick. Says on the
/// log how long all takes, and how near the network came. The student has the teacher's scale.
/// Training ends early if the upscaling would otherwise miss `job.deadline`. Throws
/// `oasis::Error`.
std::string distill_video(const jobs::DistillationJob& job, const LikeOptions& like);

}  // namespace oasis::distill
