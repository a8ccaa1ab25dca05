#pragma once

#include <string>
#include <vector>

#include "oasis/eval/results.h"

namespace oasis::eval {

/// A protocol line, deviation or metric definition in the wording that tables and HTML reports use.
/// The stored wording cannot change: it is part of the JSON format and of stored identities.
std::string display_text(std::string stored);

/// The metrics that have no column. `ewarp` has one if DIS has replaced the missing RAFT.
std::vector<MissingMetric> omitted_metrics(const EvaluationResult& result);

}  // namespace oasis::eval
