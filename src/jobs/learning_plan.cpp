#include "jobs/learning_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "core/duration.h"
#include "oasis/core/error.h"

namespace oasis::jobs {

double duration_of(const LearningPlan& plan, const LearningSpeeds& speeds) {
  return static_cast<double>(plan.places) * speeds.place +
         static_cast<double>(plan.steps) * speeds.step + speeds.film;
}

LearningPlan plan_learning(const LearningSpeeds& speeds, std::optional<double> within,
                           double taken) {
  constexpr double least_places = kLeastPlaces, most_places = 1000, least_steps = 200,
                   most_steps = 12000;
  constexpr double teaching_share = 1.0 / 3;  // of the time before the film
  LearningPlan plan;
  plan.teacher_itself =
      speeds.film_by_teacher <= (within ? *within - taken : duration_of(plan, speeds));
  if (plan.teacher_itself || !within) return plan;
  const double room = *within - taken - speeds.film;
  const double least = least_places * speeds.place + least_steps * speeds.step;
  if (room < least) {
    throw Error(ExitCode::usage,
                fmt::format("--within: {} is too short: this video takes {} with a small network, "
                            "which needs at least {} of training; allow {:.0f}min or more",
                            format_duration(*within), format_duration(speeds.film),
                            format_duration(least), std::ceil((*within - room + least) / 60)));
  }
  const double places = std::clamp(teaching_share * room / speeds.place, least_places, most_places);
  plan.places = static_cast<std::size_t>(places);
  plan.steps = static_cast<std::int64_t>(
      std::clamp((room - places * speeds.place) / speeds.step, least_steps, most_steps));
  return plan;
}

}  // namespace oasis::jobs
