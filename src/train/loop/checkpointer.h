#pragma once

#include <deque>
#include <optional>

#include "train/loop/composition_check.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/run_health.h"
#include "train/train_config.h"

namespace oasis::train {

/// Saves checkpoints, marks those that prove good, and ends a run that diverges. All ranks make the
/// same calls.
class Checkpointer {
 public:
  Checkpointer(const TrainConfig& config, Comm& comm, CompositionCheck& composition);

  /// Returns the state of the newest usable checkpoint, if there is one. Throws `oasis::Error` if
  /// it holds other parameters than the run trains.
  std::optional<TrainingState> load();
  void continue_from(const TrainingState& state);

  /// Records the outcome of a step. Throws `oasis::Error` if the run has diverged. Further
  /// calls for the same step record results of `TrainStep::has_finite_gradient`.
  void judge(std::int64_t step, bool finite, std::optional<double> gain_db);
  /// Whether the last gradient was finite. Nothing may be saved otherwise.
  bool may_save() const { return !health_.skipping(); }
  /// Whether `step` must measure its gain, even if that needs an extra pass of the decoder.
  bool needs_gain(std::int64_t step) const;

  /// Whether to save now. A scheduled or `requested` save waits until `may_save`.
  bool is_due(std::int64_t step, bool requested);
  /// A failed save gives a warning, and training continues.
  void save(TrainingState state, checkpoint::StateDict shard);
  /// For a run that a signal has stopped. Throws `oasis::Error` unless `step` was saved.
  void confirm_stop(std::int64_t step) const;

 private:
  /// Notes a checkpoint that was saved or resumed from, and copies its settings to run.json.
  void add_checkpoint(const TrainingState& state);
  [[noreturn]] void end_diverged() const;

  const TrainConfig& config_;
  Comm& comm_;
  CompositionCheck& composition_;
  CheckpointFolder folder_;
  RunHealth health_;
  std::int64_t resumed_at_ = 0;
  std::deque<std::int64_t> unproved_;  ///< the checkpoints that can still prove good
  bool due_ = false;
  std::int64_t last_judged_ = 0;
  bool model_skipped_ = false;  ///< whether the model's last update was skipped
};

}  // namespace oasis::train
