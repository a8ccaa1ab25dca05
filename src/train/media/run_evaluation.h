#pragma once

#include <c10/core/Device.h>

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "eval/sets/repeated_evaluation.h"
#include "train/loop/test_sets.h"
#include "train/train_config.h"

namespace oasis::train {

/// Converts the configuration's `evaluation:` section to the evaluator's options. Throws
/// `oasis::Error` (usage) for an unknown metric or protocol, or an invalid frame range.
eval::EvaluationOptions evaluation_options(const EvaluationConfig& config);

/// Evaluates the model on test sets during training, with the same code as `oasis-eval --dataset`.
class RunEvaluation final : public TestSets {
 public:
  /// Finds the clips of all test sets. Throws `oasis::Error` if a test set or a metric's weights
  /// are unusable, or if `train.best_metric` names a score that the evaluation does not compute.
  explicit RunEvaluation(const TrainConfig& config);

  /// Sets the device for evaluation. Also calls `plan`, if the kind of run can estimate the
  /// memory that training will hold between its steps. Call this before the run's model is loaded.
  void prepare(const TrainConfig& config, c10::Device device, int world);
  /// Loads the model folder or checkpoint `start` as `oasis-eval` would, evaluates it, and stores
  /// the scores in `of_start`.
  void score_start(const std::filesystem::path& start);

  /// The disk space that the upscaled clips will take, or 0 before `plan` has been called.
  std::int64_t disk_bytes() const { return disk_bytes_.value_or(0); }

  std::int64_t plan(const MakeUpscaler& make_model) override;
  std::int64_t frames() const override { return evaluator_.frames(); }
  bool are_scored(const ValidationRecord& record, std::int64_t step) const override;
  SetScores score(const MakeUpscaler& make_model, std::int64_t step,
                  const ValidationRecord& record) override;

 private:
  std::vector<std::size_t> unscored_sets(const ValidationRecord& record, std::int64_t step) const;

  std::filesystem::path output_;
  std::string best_metric_;
  eval::RepeatedEvaluation evaluator_;
  model::LoadOptions loading_;
  EvaluationNeeds needs_;
  std::optional<std::int64_t> disk_bytes_;  ///< the result of `plan`, once it has been called
};

}  // namespace oasis::train
