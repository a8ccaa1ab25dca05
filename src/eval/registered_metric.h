#pragma once

#include <string>
#include <vector>

#include "eval/metric_types.h"
#include "oasis/eval/custom_metric.h"
#include "oasis/eval/protocol.h"

// Metrics that a user's program adds with `register_metric`.
namespace oasis::eval {

/// Adds a metric under the lower-case form of `name`, which `register_metric` has checked. Returns
/// false, and adds nothing, if that key is taken.
bool add_registered_metric(const std::string& name, MetricFactory factory,
                           const MetricOptions& options);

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
