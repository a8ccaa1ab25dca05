#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

namespace oasis::jobs {

/// Timings for planning distillation, measured on this machine, in seconds.
struct LearningSpeeds {
  double patch = 0;             ///< teacher inference on one patch
  double step = 0;              ///< one training step
  double video = 0;             ///< the whole video with the student
  double video_by_teacher = 0;  ///< the whole video with the teacher
};

/// The budget for distilling a small student network before it upscales a video.
struct LearningPlan {
  /// The number of patches that the teacher upscales. A tenth is held out for validation.
  std::size_t patches = 60;
  std::int64_t steps = 2000;
  bool teacher_itself = false;  ///< skip distillation: the teacher is fast enough
};

/// Returns the estimated seconds for the teacher's targets, training, and upscaling the video.
double duration_of(const LearningPlan& plan, const LearningSpeeds& speeds);

/// The minimum number of patches. Fewer would leave too few for validation.
inline constexpr std::size_t kMinPatches = 20;

/// Returns a plan that fits in `within` seconds, of which `taken` are already used or reserved.
/// Without `within`, the plan takes a few minutes. Throws `oasis::Error` (usage), stating the time
/// required, if the limit is too short.
LearningPlan plan_learning(const LearningSpeeds& speeds, std::optional<double> within,
                           double taken = 0);

}  // namespace oasis::jobs
