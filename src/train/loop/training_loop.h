#pragma once

#include "oasis/train/trainer.h"
#include "train/loop/checkpointer.h"
#include "train/loop/validator.h"

namespace oasis::train {

/// The time and memory that a run will need, estimated from a few measured steps.
struct DryRun {
  std::int64_t trained = 0, frozen = 0;  ///< numbers of parameters
  double step_seconds = 0, total_seconds = 0;
  std::int64_t peak_bytes = 0;  ///< the peak VRAM, or the peak RAM when training on the CPU
  bool finite = true;           ///< false if a loss or gradient was NaN or infinite
  /// The frames of all test sets. Their evaluation is not part of `total_seconds`.
  std::int64_t evaluated_frames = 0;
};

/// The training loop behind `Trainer`; see that class for the public functions. It decides when to
/// step, log, validate and save.
class Trainer::Loop {
 public:
  Loop(const StoredRun& stored, TrainConfig config,
       std::shared_ptr<const data::SampleSource> source, c10::Device device,
       std::shared_ptr<Comm> comm, Validation validation, const Extensions& extensions,
       std::shared_ptr<TestSets> test_sets);

  bool resume();
  TrainingResult run();
  DryRun dry_run();
  RunScores scores() const { return validator_.scores(state_.step); }
  StepTimes times() const { return reporter_.times(); }

 private:
  /// Warns if the adapter's code was edited since `saved`, and records that in the run's settings.
  void note_adapter_edits(const TrainingState& saved);
  void begin();
  /// After a resume, runs the validation, evaluation and callback that the resumed step did not
  /// finish, even if no step is left to train.
  void finish_resumed_step();
  /// Returns the number of a signal that arrived meanwhile, or 0.
  int run_missed_validation();
  /// Scores the validation clips and then the test sets, unless a signal arrives first.
  void validate();
  /// Evaluates the test sets that have no score for the current step. Returns the number of a
  /// signal that arrived meanwhile, or 0.
  int evaluate();
  /// Whether a validation or evaluation is due at the current step, and has not finished.
  bool lacks_scores() const;
  /// Adds the latest scores to this step's checkpoint, if it has one.
  void record_scores();
  StepResult take_step();
  /// Makes the current step the last one. A run may end only with weights that give a finite
  /// gradient. If this step had none, further batches are tried until one has, or `oasis::Error` is
  /// thrown because the run has diverged.
  void end_with_this_step();
  /// Runs the user's callback. If it asks to stop, the current step is scored as the last one.
  void run_callback(const LogRow& row);
  /// Runs the user's callback with the step's `row` and scores, and returns whether it asked to
  /// stop on any rank.
  bool callback_stops(LogRow row);
  /// Whether `model/` can stay as it is: no step was trained, and the folder already holds the
  /// intact model of the current step.
  bool keeps_result();
  /// A signal stops the run only once the step is saved, which requires a finite gradient.
  bool was_stopped() const { return signal_ != 0 && !has_unsaved_steps_; }
  TrainingResult end();
  /// Saves a checkpoint every `train.save_every` steps, on request, after a signal, and at the last
  /// step. No other function saves one.
  void save_if_due();
  /// If the current step was saved, checks that the saved model behaves like the trained one.
  void check_saved_model();
  /// Saves the last finished step, unless it is already saved or had no finite gradient.
  void save_after_failure();

  TrainConfig config_;
  std::shared_ptr<Comm> comm_;
  std::function<void(StepInfo&)> on_step_;
  TrainStep training_;
  Checkpointer checkpointer_{config_, *comm_, training_.composition()};
  Validator validator_;
  Reporter reporter_{config_, comm_->world(), training_.can_repeat()};
  TrainingState state_;
  /// If set, the resumed step cannot be scored, because other code has trained it.
  bool resumed_edited_adapter_ = false;
  bool has_unsaved_steps_ = false, has_unsaved_scores_ = false;
  bool is_last_step_ = false;
  bool save_requested_ = false;      ///< for the current step
  int signal_ = 0;                   ///< one that any rank has received by the current step, or 0
  std::optional<double> last_loss_;  ///< of the latest step of this process that has one
  /// Whether this process has run a step, and whether it has updated the model with a learning rate
  /// above 0. Steps from before a resume do not count.
  bool has_stepped_ = false, has_moved_model_ = false;
};

}  // namespace oasis::train
