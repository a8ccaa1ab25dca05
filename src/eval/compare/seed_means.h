#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "oasis/eval/results.h"

namespace oasis::eval {

/// One seed's means over the clips, by metric key.
using SeedMeans = std::map<std::string, double>;

/// Returns the first of `seeds` with each score replaced by its mean over all of them. Scores that
/// some seed lacks are dropped, and so are the per-frame curves of several seeds.
EvaluationResult mean_over_seeds(std::span<EvaluationResult> seeds);

/// Returns the sample standard deviation (n - 1) of the metric `key`. It is NaN for one seed.
double seed_deviation(const std::vector<SeedMeans>& seeds, const std::string& key);

}  // namespace oasis::eval
