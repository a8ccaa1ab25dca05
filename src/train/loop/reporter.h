#pragma once

#include <optional>

#include "core/progress.h"
#include "train/loader_plan.h"
#include "train/loop/train_step.h"
#include "train/run/training_log.h"

namespace oasis::train {

/// Sums over the steps of this process that follow its `untimed_steps`.
struct StepTimes {
  std::int64_t steps = 0;
  double seconds = 0, waited = 0;
  bool has_trained = false;  ///< whether this process took any step, timed or not
};

/// Writes the log, the progress line and the warnings about a run's course.
class Reporter {
 public:
  Reporter(const TrainConfig& config, int world, bool can_repeat)
      : config_(config), loader_watch_(can_repeat), untimed_(untimed_steps(config, world)) {}

  /// Opens the log for the steps after `step`. Only rank 0 calls this; the others report nothing.
  void begin(std::int64_t step);
  void add_step(std::int64_t step, const StepResult& result);
  void add_validation(std::int64_t step, const LogRow& row, std::int64_t same_set_since);
  void add_evaluation(std::int64_t step, const LogRow& row) { log_->add(step, row); }
  /// See `Progress::set_paused`.
  void set_paused(bool paused);
  void flush();
  void finish();
  const StepTimes& times() const { return times_; }

 private:
  const TrainConfig& config_;
  std::optional<TrainingLog> log_;
  std::optional<Progress> progress_;
  LoaderWatch loader_watch_;
  std::int64_t untimed_;
  StepTimes times_;
  bool warned_of_blur_ = false;
};

}  // namespace oasis::train
