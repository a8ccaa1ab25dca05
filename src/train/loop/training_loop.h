#pragma once

#include "oasis/train/trainer.h"
#include "train/loop/checkpointer.h"
#include "train/loop/validator.h"

namespace oasis::train {

/// What a run will need, from a few measured steps.
struct DryRun {
  std::int64_t trained = 0, frozen = 0;  ///< numbers of parameters
  double step_seconds = 0, total_seconds = 0;
  std::int64_t peak_bytes = 0;  ///< see `TrainStep::peak_memory`
  bool finite = true;           ///< false if a loss or gradient was NaN or infinite
};

/// Directs a run: step, log, validate, save. Its parts own their state and their rules, and
/// `Trainer` documents its functions.
class Trainer::Loop {
 public:
  Loop(TrainConfig config, std::shared_ptr<const data::SampleSource> source, c10::Device device,
       std::shared_ptr<Comm> comm, Validation validation, const Extensions& extensions,
       std::shared_ptr<TestSets> test_sets);

  bool resume();
  TrainingResult run();
  DryRun dry_run();
  RunScores scores() const { return validator_.scores(state_.step); }
  StepTimes times() const { return reporter_.times(); }

 private:
  void begin();
  /// Runs a validation or evaluation that is missing at the resumed step. Returns any signal.
  int make_up_validation();
  /// Scores the test sets that lack a score for this step, and returns as `Validator::evaluate`.
  int evaluate();
  /// Adds the latest scores to this step's checkpoint, if it has one.
  void record_scores();
  StepResult take_step();
  /// Runs the user's callback, and returns whether it asked to stop on any rank.
  bool callback_stops(const LogRow& row);
  /// Whether this call took no step, and the files of the result are already there.
  bool keeps_result();
  void end(bool was_stopped);
  void save();
  /// Saves the last finished step, unless it is already saved or had no finite gradient.
  void save_after_data_failure();

  TrainConfig config_;
  std::shared_ptr<Comm> comm_;
  std::function<void(StepInfo&)> on_step_;
  TrainStep training_;
  Validator validator_;
  Checkpointer checkpointer_{config_, *comm_, training_.composition()};
  Reporter reporter_{config_, comm_->world(), training_.can_repeat()};
  TrainingState state_;
  bool has_unsaved_steps_ = false;
  bool has_stepped_ = false, has_moved_model_ = false;  ///< in this call
};

}  // namespace oasis::train
