#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "train/loop/checkpointer.h"
#include "train/loop/reporter.h"
#include "train/loop/test_sets.h"
#include "train/run/advice.h"
#include "trainable/saved_state.h"

namespace oasis::train {

struct ValidationResult {
  double score = 0;  ///< decides which model is kept in `best/`; higher is better
  LogRow row;
};

/// Validates `model` at `step`; rank 0 calls it with gradients disabled. At step 0 it returns the
/// start model's scores, or an empty `row` if there are none. At later steps it may abort on a
/// signal by calling `throw_if_interrupted`.
using Validation = std::function<ValidationResult(TrainableModel& model, std::int64_t step)>;

/// Validates the model, evaluates it on the test sets, and maintains `best/`. All ranks make the
/// same calls, but only rank 0 knows the scores.
class Validator {
 public:
  /// `validation` is empty if the run does not validate. `test_sets` is null unless the run has an
  /// `evaluation:` section.
  Validator(const TrainConfig& config, Comm& comm, Checkpointer& checkpointer,
            Validation validation, std::shared_ptr<TestSets> test_sets);

  /// Restores the validation history from a checkpoint's `state`. A checkpoint of an earlier
  /// release has no history, so it is rebuilt from the run's log and added to `state`.
  void restore(TrainingState& state);
  /// Returns `state` with the validation history and the best score added, for saving in a
  /// checkpoint.
  TrainingState recorded_in(TrainingState state) const;
  const ValidationRecord& record() const { return record_; }

  /// Whether `step` is the last step or a multiple of the validation interval.
  bool is_due(std::int64_t step) const;
  /// Whether a validation is due at `step`, but there is no score for it.
  bool is_missing(std::int64_t step) const;
  /// Whether a score that was logged at the resumed `step` will be computed and logged again,
  /// because the run was killed before the checkpoint recorded it.
  bool will_repeat(std::int64_t step, const std::string& name, double value) const;

  /// Records the start model's scores as step 0. The start model is never saved as `best/`.
  void validate_start(TrainStep& training, Reporter& reporter);
  /// Validates the model, and saves it as `best/` if it has the best score so far and `may_save` is
  /// true. Returns the number of a signal that any rank received meanwhile, or 0. A validation that
  /// a signal interrupts is not recorded.
  int validate(TrainStep& training, Reporter& reporter, std::int64_t step, bool may_save);

  /// Plans the evaluation's memory use (`TestSets::plan`), and returns the disk space in bytes for
  /// the upscaled clips. Returns 0 if there are no test sets.
  std::int64_t plan_evaluation(TrainStep& training);
  /// The number of frames that one evaluation upscales, or 0 if there are no test sets.
  std::int64_t evaluated_frames() const { return test_sets_ ? test_sets_->frames() : 0; }
  bool has_test_sets() const { return test_sets_ != nullptr; }
  /// Whether a test set has no score for `step`.
  bool lacks_evaluation(std::int64_t step) const;
  /// Evaluates the test sets that have no score for `step`. Returns the number of a signal that any
  /// rank received meanwhile, or 0.
  int evaluate(TrainStep& training, Reporter& reporter, std::int64_t step, bool may_save);

  /// The scores of a run that has finished at `step`.
  RunScores scores(std::int64_t step) const;

 private:
  void score(TrainableModel& model, Reporter& reporter, std::int64_t step);
  SetScores score_test_sets(TrainStep& training, const MakeUpscaler& make_model, std::int64_t step);
  void record_test_sets(const SetScores& scores, Reporter& reporter);
  /// Returns the score history that decides which model is kept in `best/`: that of the validation
  /// clips, or of the test set that `train.best_metric` names.
  ScoreHistory selecting_history() const;
  /// Saves the model as `best/` if its latest score is the best so far, unless `competes` is false
  /// on rank 0. All ranks must call this.
  void update_best(TrainStep& training, std::int64_t step, bool competes);
  /// Returns whether the model with the score `candidate` should become `best/`. If the existing
  /// `best/` was scored with another metric or other clips, renames that folder to keep it.
  bool make_way_for(const ModelScore& candidate) const;

  const TrainConfig& config_;
  Comm& comm_;
  Checkpointer& checkpointer_;
  Validation validation_;
  std::shared_ptr<TestSets> test_sets_;
  std::string metric_;
  /// The test set whose score decides which model is kept in `best/`. Empty if the validation score
  /// decides.
  std::string selecting_set_ = config_.best.set_score.substr(0, config_.best.set_score.find('/'));
  std::filesystem::path best_ = config_.output / "best";
  ValidationRecord record_;
  std::set<std::string> recorded_sets_;  ///< the test sets that this process has scored
};

}  // namespace oasis::train
