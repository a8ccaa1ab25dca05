#include "eval/sets/set_results.h"

#include <algorithm>

namespace oasis::eval {

std::vector<MetricInfo> measured_metrics(const std::vector<SetResult>& sets) {
  std::vector<MetricInfo> metrics;
  for (const SetResult& set : sets) {
    for (const MetricInfo& metric : set.result.metrics) {
      const bool listed = std::ranges::find(metrics, metric.key, &MetricInfo::key) != metrics.end();
      if (!listed && set.result.means.contains(metric.key)) metrics.push_back(metric);
    }
  }
  return metrics;
}

bool follows_published_protocol(const EvaluationResult& result) {
  return result.protocol == "dove" && result.deviations.empty();
}

std::size_t scored_clips(const EvaluationResult& result) {
  return static_cast<std::size_t>(std::ranges::count_if(
      result.clips, [](const ClipResult& clip) { return clip.error.empty(); }));
}

}  // namespace oasis::eval
