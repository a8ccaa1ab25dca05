#pragma once

#include <string>
#include <vector>

#include "oasis/eval/results.h"

namespace oasis::eval {

/// A model's scores on one test set.
struct SetResult {
  std::string name;
  EvaluationResult result;
  std::vector<std::string> notes;  ///< resampling that was applied around the model
};

/// One table with the means of each set, followed by that set's published rows.
std::string to_text(const std::vector<SetResult>& sets);

/// The same rows with all metrics: `set,method,clips,KEY...,source`. Measured rows have no source.
std::string to_csv(const std::vector<SetResult>& sets);

/// `sets`: the JSON of each result, with the fields `set` and `notes` added.
std::string to_json(const std::vector<SetResult>& sets);

/// The metrics that at least one set has a mean of, in the order of the tables.
std::vector<MetricInfo> measured_metrics(const std::vector<SetResult>& sets);

/// The number of clips that the means are taken over.
std::size_t scored_clips(const EvaluationResult& result);

}  // namespace oasis::eval
