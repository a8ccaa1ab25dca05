#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

namespace oasis::jobs {

/// Measured on this machine, in seconds.
struct LearningSpeeds {
  double patch = 0;             ///< for the teacher, of a patch
  double step = 0;              ///< of learning
  double video = 0;             ///< for the student
  double video_by_teacher = 0;  ///< without any student
};

/// How much a small network learns before it enlarges a video.
struct LearningPlan {
  std::size_t patches = 60;  ///< that the teacher enlarges, a tenth of them to measure with
  std::int64_t steps = 2000;
  bool teacher_itself = false;  ///< is as quick, or quick enough: nobody need learn
};

/// Seconds from the first patch to the end of the video.
double duration_of(const LearningPlan& plan, const LearningSpeeds& speeds);

/// Fewer patches leave too few to validate on.
inline constexpr std::size_t kMinPatches = 20;

/// What fits `within` so many seconds, of which `taken` are used or reserved already; none: what
/// minutes allow. Throws `oasis::Error` (usage), which says how long it takes, where that is too
/// short.
LearningPlan plan_learning(const LearningSpeeds& speeds, std::optional<double> within,
                           double taken = 0);

}  // namespace oasis::jobs
