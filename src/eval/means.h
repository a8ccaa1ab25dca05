#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "oasis/eval/results.h"

namespace oasis::eval {

/// Whether the clip counts towards the mean of the metric `key`.
bool is_scored(const ClipResult& clip, const std::string& key);

/// The scores that count towards each mean, by metric key.
std::map<std::string, std::vector<double>> scores_by_metric(const EvaluationResult& result);

/// Sets `result.means`, rounded to `decimals`, and `result.mean_clips` from its clips.
void compute_means(EvaluationResult& result, int decimals);

/// Whether `result` has a mean of the metric `key` that covers fewer than `clips` clips.
bool is_partial_mean(const EvaluationResult& result, const std::string& key, std::size_t clips);

}  // namespace oasis::eval
