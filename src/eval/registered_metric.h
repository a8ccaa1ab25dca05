#pragma once

#include <string>
#include <vector>

#include "eval/metric.h"
#include "oasis/eval/custom_metric.h"

// Metrics that a user's program adds with `register_metric`.
namespace oasis::eval {

/// Frees the name of a registered metric. Any other name is ignored.
void unregister_metric(const std::string& name);

/// The keys of the registered metrics, in the order of their registration.
std::vector<std::string> registered_metrics();

/// Describes the metric `key`. Throws `oasis::Error` if it is not registered.
Metric registered_metric(const std::string& key, const Protocol& protocol);

/// Returns the value of the metric `key` on `fixed_pair()`, or NaN if it throws there or is not
/// finite. The metric has been loaded, and only the first call after its registration runs it.
double value_on_fixed_pair(const std::string& key);

}  // namespace oasis::eval
