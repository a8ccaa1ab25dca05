#pragma once

#include <string>
#include <vector>

#include "oasis/eval/results.h"

namespace oasis::eval {

/// A protocol line, deviation or metric definition in the wording that tables and HTML reports use.
/// The stored wording cannot change: it is part of the JSON format and of the clip cache's keys,
/// and `--compare` uses it to tell whether two results have the same protocol.
std::string display_text(std::string stored);

/// The protocol's lines as they were applied. If DIS has replaced the missing RAFT, they name DIS.
std::vector<std::string> applied_protocol(const EvaluationResult& result);

/// The metrics that have no column. `ewarp` has one if DIS has replaced the missing RAFT.
std::vector<MissingMetric> omitted_metrics(const EvaluationResult& result);

}  // namespace oasis::eval
