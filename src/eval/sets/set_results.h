#pragma once

#include <string>
#include <vector>

#include "oasis/eval/results.h"

namespace oasis::eval {

/// A model's scores on one test set.
struct SetResult {
  std::string name;
  EvaluationResult result;
  std::vector<std::string> notes;  ///< notes on any resizing of the model's input or output
};

/// Formats the rows of `to_text` as CSV, with all metrics: `set,method,clips,KEY...,source`. Only
/// published rows have a source. A mean over fewer than `clips` adds a last column, `KEY_clips`.
std::string to_csv(const std::vector<SetResult>& sets);

/// Returns JSON whose key `sets` lists each result, with the fields `set` and `notes` added.
std::string to_json(const std::vector<SetResult>& sets);

/// Reads the text that `to_json` has made of one result in this release. For files, use
/// `read_results`.
EvaluationResult parse_results(const std::string& text);

/// The metrics that at least one set has a mean of, in the order of the tables.
std::vector<MetricInfo> measured_metrics(const std::vector<SetResult>& sets);

/// Whether `result` was measured as the published tables were: by the protocol dove, unchanged.
bool follows_published_protocol(const EvaluationResult& result);

/// The number of clips without an error.
std::size_t scored_clips(const EvaluationResult& result);

}  // namespace oasis::eval
