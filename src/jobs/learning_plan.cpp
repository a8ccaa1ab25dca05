#include "jobs/learning_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "core/duration.h"
#include "oasis/core/error.h"

namespace oasis::jobs {

double duration_of(const LearningPlan& plan, const LearningSpeeds& speeds) {
  return static_cast<double>(plan.patches) * speeds.patch +
         static_cast<double>(plan.steps) * speeds.step + speeds.video;
}

LearningPlan plan_learning(const LearningSpeeds& speeds, std::optional<double> within,
                           double taken) {
  constexpr double min_patches = kMinPatches, max_patches = 1000, least_steps = 200,
                   most_steps = 12000;
  // The fraction of the distillation time in which the teacher computes the targets.
  constexpr double teaching_share = 1.0 / 3;
  LearningPlan plan;
  plan.teacher_itself =
      speeds.video_by_teacher <= (within ? *within - taken : duration_of(plan, speeds));
  if (plan.teacher_itself || !within) return plan;
  const double available = *within - taken - speeds.video;
  const double least = min_patches * speeds.patch + least_steps * speeds.step;
  if (available < least) {
    throw Error(ExitCode::usage,
                fmt::format("--within: {} is too short: this video takes {} with a small network, "
                            "which needs at least {} of training; allow {:.0f}min or more",
                            format_duration(*within), format_duration(speeds.video),
                            format_duration(least), std::ceil((*within - available + least) / 60)));
  }
  const double patches =
      std::clamp(teaching_share * available / speeds.patch, min_patches, max_patches);
  plan.patches = static_cast<std::size_t>(patches);
  plan.steps = static_cast<std::int64_t>(
      std::clamp((available - patches * speeds.patch) / speeds.step, least_steps, most_steps));
  return plan;
}

}  // namespace oasis::jobs
