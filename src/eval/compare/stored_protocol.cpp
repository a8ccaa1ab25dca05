#include "eval/compare/stored_protocol.h"

#include <algorithm>

#include "eval/metric.h"
#include "eval/registered_metric.h"

namespace oasis::eval {

Protocol stored_protocol(const EvaluationResult& result, const std::vector<std::string>& changes) {
  ProtocolSettings settings = protocol_settings(result.settings);
  for (const auto& [key, own] : result.settings.overridden) {
    if (key == "frames.align" || key == "frames.centred") settings[key] = own;
  }
  Protocol protocol = protocol_from(settings, changes);
  protocol.name = result.protocol;
  return protocol;
}

std::vector<std::string> stored_metrics(const EvaluationResult& result) {
  std::vector<std::string> known = known_metrics();
  for (const std::string& name : registered_metrics()) known.push_back(name);
  std::vector<std::string> names;
  for (const MetricInfo& column : result.metrics) {
    std::string name = column.key;
    if (name.starts_with("ewarp") && name.ends_with("_dis")) name.erase(name.rfind('_'));
    if (name.starts_with(kIqaPrefix) || std::ranges::count(known, name) > 0) names.push_back(name);
  }
  return names;
}

}  // namespace oasis::eval
