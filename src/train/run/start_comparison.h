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
  /// The run's folder to use: "model" if it beats the start, else "best" if that does, else empty.
  std::string recommended;
  std::string summary;  ///< a sentence with the scores
};

/// Compares by `metric`, from the log of a run that ended at `last_step`. Returns nothing if either
/// model was not validated, or if the clips or the metric changed in between.
std::optional<StartComparison> compare_with_start(std::map<std::string, Curve> curves,
                                                  BestMetric metric, std::int64_t last_step);

}  // namespace oasis::train
