#include "eval/compare/metric_selection.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "eval/metric.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/eval/results_file.h"

namespace oasis::eval {
namespace {

/// Returns the name of the metric that fills the column `key`. A key is that name, perhaps with a
/// suffix, as in "ewarp_dis" and "dover_technical".
std::string metric_of_column(std::string key) {
  static const std::vector<std::string> known = known_metrics();
  while (!key.starts_with(kIqaPrefix) && std::ranges::count(known, key) == 0) {
    const std::size_t suffix = key.rfind('_');
    if (suffix == std::string::npos) break;
    key.erase(suffix);
  }
  return key;
}

std::string metric_of(const MetricInfo& column) {
  return column.is_registered ? column.key : metric_of_column(column.key);
}

std::string metric_of(const MissingMetric& missing) {
  return is_builtin_name(missing.key) ? metric_of_column(missing.key) : missing.key;
}

}  // namespace

std::vector<std::string> stored_custom_metrics(const std::vector<Source>& sources) {
  std::set<std::string> keys;
  for (const Source& source : sources) {
    for (const std::filesystem::path& file : source.files) {
      for (const MetricInfo& column : read_results(file).metrics) {
        if (column.is_registered) keys.insert(column.key);
      }
    }
  }
  return {keys.begin(), keys.end()};
}

void keep_metrics(EvaluationResult& result, const std::vector<std::string>& names) {
  if (names.empty()) return;
  std::set<std::string> others;
  const auto is_other_metric = [&](const auto& metric) {
    if (std::ranges::count(names, metric_of(metric)) == 0) others.insert(metric.key);
    return others.contains(metric.key);
  };
  std::erase_if(result.metrics, is_other_metric);
  std::erase_if(result.missing, is_other_metric);
  const auto is_other = [&](const auto& entry) { return others.contains(entry.first); };
  std::erase_if(result.means, is_other);
  std::erase_if(result.mean_clips, is_other);
  for (ClipResult& clip : result.clips) {
    std::erase_if(clip.scores, is_other);
    std::erase_if(clip.per_frame, is_other);
  }
}

void keep_metrics(std::vector<Source>& sources, const std::vector<std::string>& names) {
  if (names.empty()) return;
  std::set<std::string> present, sets;
  for (Source& source : sources) {
    for (auto& [set, result] : source.results) {
      for (const MetricInfo& metric : result.metrics) present.insert(metric_of(metric));
      for (const MissingMetric& metric : result.missing) present.insert(metric.key);
      keep_metrics(result, names);
      if (!result.metrics.empty() || !result.missing.empty()) sets.insert(set);
    }
  }
  std::vector<std::string> absent = names;
  std::erase_if(absent, [&](const std::string& name) { return present.contains(name); });
  const std::string problem = fmt::format("--metrics: no method was scored with {}; choose from {}",
                                          fmt::join(absent, ", "), fmt::join(present, ", "));
  if (sets.empty()) throw Error(ExitCode::usage, problem);
  if (!absent.empty()) log::warn("{}", problem);
  for (Source& source : sources) {
    std::erase_if(source.results, [&](const auto& entry) { return !sets.contains(entry.first); });
  }
}

}  // namespace oasis::eval
