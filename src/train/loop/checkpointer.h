#pragma once

#include <deque>
#include <optional>

#include "train/loop/composition_check.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/run_health.h"
#include "train/train_config.h"

namespace oasis::train {

/// Saves a run's checkpoints, and ends the run if it diverges. A checkpoint that is followed by
/// enough healthy steps is marked as "proved good", so that a diverged run can resume from it. All
/// ranks must make the same calls.
class Checkpointer {
 public:
  Checkpointer(const TrainConfig& config, Comm& comm, CompositionCheck& composition);

  /// Returns the state of the newest usable checkpoint, if there is one. Throws `oasis::Error` if
  /// the run cannot continue from it (`CompositionCheck::resume_from`).
  std::optional<TrainingState> load();
  void continue_from(const TrainingState& state);

  /// Records whether `step` had a finite gradient, and its PSNR gain over bicubic upscaling. Throws
  /// `oasis::Error` if the run has diverged. A repeated call for the same step records a retry with
  /// another batch (`TrainStep::has_finite_gradient`).
  void judge(std::int64_t step, bool finite, std::optional<double> gain_db);
  /// Whether a checkpoint may be saved now, which requires that the last gradient was finite.
  bool may_save() const { return !health_.skipping(); }
  /// Whether quality has collapsed (`RunHealth::astray`), so that the last good checkpoint must
  /// stay.
  bool is_astray() const { return health_.astray(); }
  /// Whether the divergence check needs the PSNR gain over bicubic upscaling at `step`, even if
  /// measuring it costs an extra decoder pass.
  bool needs_gain(std::int64_t step) const;

  /// Whether to save a checkpoint now. A scheduled or `requested` save is postponed until
  /// `may_save` is true.
  bool is_due(std::int64_t step, bool requested);
  /// Saves a checkpoint with this rank's optimizer `shard`. A failure logs a warning, and training
  /// continues. `is_last` says that this process will train no further.
  void save(TrainingState state, checkpoint::StateDict shard, bool is_last);
  /// Call this when a run stops early at `step`, as after a signal. Logs how to resume, or throws
  /// `oasis::Error` if that step could not be saved.
  void confirm_stop(std::int64_t step) const;

  RoomMaker& room_maker() { return folder_.room_maker(); }

 private:
  /// Adds a checkpoint that was just saved or loaded to those that wait to be marked as good, and
  /// copies its configuration to run.json.
  void add_checkpoint(const TrainingState& state);
  void warn_of_collapse(std::int64_t step) const;
  [[noreturn]] void end_diverged() const;

  const TrainConfig& config_;
  Comm& comm_;
  CompositionCheck& composition_;
  CheckpointFolder folder_;
  RunHealth health_;
  std::int64_t resumed_at_ = 0;
  /// The steps of the checkpoints that have not yet been followed by enough healthy steps to count
  /// as good, oldest first.
  std::deque<std::int64_t> unproved_;
  bool due_ = false;
  std::int64_t last_judged_ = 0;
  bool model_skipped_ = false;  ///< whether the model's last update was skipped
};

}  // namespace oasis::train
