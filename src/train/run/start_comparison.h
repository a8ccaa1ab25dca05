#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "train/run/training_log.h"
#include "train/train_config.h"

namespace oasis::train {

/// How a finished run scores against its start model, on the validation clips.
struct StartComparison {
  /// "better", "best_is_better", "not_better", or "inconclusive" if the metric cannot tell.
  std::string verdict;
  /// The run's folder to use: "model" or "best", or empty to keep the start model.
  std::string recommended;
  std::string summary;  ///< a sentence with the scores
  std::string metric;   ///< its name in the log
  double start = 0, last = 0;
};

/// Compares by `metric`, from the log of a run that ended at `last_step`. Returns nothing if either
/// model was not validated, or if the clips or the metric changed in between.
std::optional<StartComparison> compare_with_start(std::map<std::string, Curve> curves,
                                                  BestMetric metric, std::int64_t last_step,
                                                  const LossConfig& loss = {},
                                                  const AdamWOptions& optimizer = {});

/// The same for the run of `config`. Also returns nothing, and logs why, if step 0 is not a score
/// of the start model on clips with detail.
std::optional<StartComparison> compare_with_start(const TrainConfig& config,
                                                  std::int64_t last_step);

}  // namespace oasis::train
