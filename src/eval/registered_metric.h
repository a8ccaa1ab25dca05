#pragma once

#include <string>
#include <vector>

#include "eval/metric.h"
#include "oasis/eval/custom_metric.h"

// Metrics that a user's program adds with `register_metric`.
namespace oasis::eval {

/// Registers a metric whose code is not part of the program. `code_hash` identifies that code.
void register_metric(const std::string& name, MetricFactory factory, const MetricOptions& options,
                     const std::string& code_hash);

/// Frees the name of a registered metric. Any other name is ignored.
void unregister_metric(const std::string& name);

/// The keys of the registered metrics, in the order of their registration.
std::vector<std::string> registered_metrics();

/// Describes the metric `key`. Throws `oasis::Error` if it is not registered.
Metric registered_metric(const std::string& key, const Protocol& protocol);

}  // namespace oasis::eval
