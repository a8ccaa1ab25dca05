#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "train/loop/reporter.h"
#include "train/loop/test_sets.h"
#include "train/run/advice.h"
#include "trainable/saved_state.h"

namespace oasis::train {

struct ValidationResult {
  double score = 0;  ///< selects `best/`; higher is better
  LogRow row;
};

/// Scores `model`, which has the weights that a result would store. Rank 0 calls it, without
/// gradients. At step 0 it returns the start model's result, or an empty row. At later steps it may
/// give up by calling `throw_if_interrupted`.
using Validation = std::function<ValidationResult(TrainableModel& model, std::int64_t step)>;

/// Validates the model, evaluates it on the test sets, and maintains `best/`. All ranks make the
/// same calls, but only rank 0 knows the scores.
class Validator {
 public:
  /// `validation` may be empty. Only rank 0 has `test_sets`, and only with `evaluation`.
  Validator(const TrainConfig& config, Comm& comm, Validation validation,
            std::shared_ptr<TestSets> test_sets);

  /// Continues from a checkpoint, and completes its state if an earlier release wrote it.
  void restore(TrainingState& state);
  /// Returns `state` with the validations so far.
  TrainingState recorded_in(TrainingState state) const;
  const ValidationRecord& record() const { return record_; }

  /// Whether `step` is validated and evaluated, if the run does either.
  bool is_due(std::int64_t step) const;
  /// Whether a validation is due at `step`, but there is no score for it.
  bool is_missing(std::int64_t step) const;

  /// The start model does not compete for `best/`.
  void validate_start(TrainStep& training, Reporter& reporter);
  /// Returns the signal that has reached any rank meanwhile, or 0. If that cut the validation
  /// short, nothing is recorded.
  int validate(TrainStep& training, Reporter& reporter, std::int64_t step, bool may_save);

  /// See `TestSets::plan`. Returns 0 without test sets.
  std::int64_t plan_evaluation(TrainStep& training);
  /// Whether a test set has no score for `step`.
  bool lacks_evaluation(std::int64_t step) const;
  /// Scores those sets. Returns the signal that has reached any rank meanwhile, or 0.
  int evaluate(TrainStep& training, Reporter& reporter, std::int64_t step, bool may_save);

  /// The scores of a run that has finished at `step`.
  RunScores scores(std::int64_t step) const;

 private:
  void score(TrainableModel& model, Reporter& reporter, std::int64_t step);
  SetScores score_test_sets(TrainStep& training, const MakeUpscaler& make_model, std::int64_t step);
  void record_test_sets(const SetScores& scores, Reporter& reporter);
  /// The scores of the clips that select `best/`.
  ScoreHistory selecting_history() const;
  /// Writes `best/` if the latest selecting score wins. Only rank 0's `competes` counts.
  void update_best(TrainStep& training, std::int64_t step, bool competes);
  /// Whether `candidate` becomes `best/`. Sets an incomparable `best/` aside.
  bool make_way_for(const ModelScore& candidate) const;

  const TrainConfig& config_;
  Comm& comm_;
  Validation validation_;
  std::shared_ptr<TestSets> test_sets_;
  std::string metric_;
  /// The test set whose score selects `best/`; empty if the validation does.
  std::string selecting_set_ = config_.best.set_score.substr(0, config_.best.set_score.find('/'));
  std::filesystem::path best_ = config_.output / "best";
  ValidationRecord record_;
};

}  // namespace oasis::train
