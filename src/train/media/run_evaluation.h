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

/// Translates the section `evaluation`. Throws `oasis::Error` (usage) for an unknown metric or
/// protocol, or an invalid frame range.
eval::EvaluationOptions evaluation_options(const EvaluationConfig& config);

/// Hands a run's models to the evaluator of `oasis-eval --dataset`.
class RunEvaluation final : public TestSets {
 public:
  /// Lists the clips. Throws `oasis::Error` if a set or a metric's weights are unusable, or if
  /// `train.best_metric` names a score that would not be logged.
  explicit RunEvaluation(const TrainConfig& config);

  /// Sets the device. For OASIS it also plans, by the estimate of what the run will hold between
  /// its steps. Call it before the run's model is loaded.
  void prepare(const TrainConfig& config, c10::Device device, int world);
  /// Sets `of_start` from the model folder or checkpoint `start`, as `oasis-eval` loads it.
  void score_start(const std::filesystem::path& start);

  /// The result of `plan`.
  std::int64_t disk_bytes() const { return disk_bytes_.value_or(0); }

  std::int64_t plan(const MakeUpscaler& make_model) override;
  bool are_scored(const ValidationRecord& record, std::int64_t step) const override;
  SetScores score(const MakeUpscaler& make_model, std::int64_t step,
                  const ValidationRecord& record) override;

 private:
  std::vector<std::size_t> unscored_sets(const ValidationRecord& record, std::int64_t step) const;

  std::filesystem::path output_;
  std::string best_metric_;
  eval::RepeatedEvaluation evaluator_;
  model::LoadOptions loading_;
  /// Bytes that the run will hold between steps but has not allocated yet, on the device and host.
  std::int64_t held_on_device_ = 0, held_on_host_ = 0;
  std::int64_t second_instance_ = 0;        ///< bytes of the weights that an evaluation copies
  std::optional<std::int64_t> disk_bytes_;  ///< set by `plan`
};

}  // namespace oasis::train
