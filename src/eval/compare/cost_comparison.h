#pragma once

#include <cmath>
#include <map>
#include <string>
#include <vector>

#include "eval/compare/sources.h"

namespace oasis::eval {

/// What `--cost` adds to a comparison, like Table 2 of the OASIS paper.
struct CostComparison {
  struct Value {
    double mean = 0;         ///< over the method's seeds
    double deviation = NAN;  ///< NaN unless the seeds differ
  };
  struct Row {
    MetricInfo metric;
    std::map<std::string, Value> values = {};  ///< by method, where the value is known
  };
  /// Parameters, multiply-accumulates, and the seconds per frame over all sets.
  std::vector<Row> rows;
  std::vector<std::string> notes;  ///< what the rows mean, and why a value is missing
};

/// Compares sources that have their labels and `results`. Times are given only for the largest
/// group of methods that ran on the same device, in the same precision and on the same clips. Of
/// equally large groups, the first is taken.
CostComparison compare_costs(const std::vector<Source>& sources);

}  // namespace oasis::eval
