#pragma once

#include <optional>

#include "core/progress.h"
#include "train/loader_plan.h"
#include "train/loop/train_step.h"
#include "train/run/training_log.h"

namespace oasis::train {

/// The total duration of this process's training steps, and the part of it spent waiting for data.
/// The first steps are left out, since their speed is not typical (`untimed_steps`).
struct StepTimes {
  std::int64_t steps = 0;
  double seconds = 0, waited = 0;
  bool has_trained = false;  ///< whether this process took any step, timed or not
};

/// Writes the training log and the progress line, and warns of problems such as a slow data loader
/// or a model that starts to blur.
class Reporter {
 public:
  Reporter(const TrainConfig& config, int world, bool can_repeat)
      : config_(config),
        loader_watch_(can_repeat),
        untimed_steps_left_(untimed_steps(config, world)) {}

  /// Opens the log to record the steps after `step`. Call it on rank 0 only; `add_step` does
  /// nothing on the other ranks. See `TrainingLog` for `will_repeat`.
  void begin(std::int64_t step, const LogFilter& will_repeat);
  void add_step(std::int64_t step, const StepResult& result);
  void add_scores(std::int64_t step, const LogRow& row);
  /// Adds scores, and compares them with those of earlier validations.
  void add_validation(std::int64_t step, const LogRow& row, std::int64_t same_set_since);
  /// Adds `StepInfo::to_log`, except the names in `logged`: a resumed run may repeat the callback
  /// of a step. Throws `oasis::Error` (usage) for a name that the log cannot take.
  void add_callback_values(std::int64_t step, LogRow row, const LogRow& logged);
  /// The scores that were added since the last step.
  const LogRow& scores() const { return scores_; }
  /// While paused, the progress line is not drawn, and the time does not count towards its speed.
  void set_paused(bool paused);
  void flush();
  void finish();
  const StepTimes& times() const { return times_; }

 private:
  const TrainConfig& config_;
  std::optional<TrainingLog> log_;
  std::optional<Progress> progress_;
  LoaderWatch loader_watch_;
  std::int64_t untimed_steps_left_;
  StepTimes times_;
  LogRow scores_;
  bool warned_of_blur_ = false;
};

}  // namespace oasis::train
