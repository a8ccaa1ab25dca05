#include "eval/compare/mean_curves.h"

#include <cmath>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "report/curves.h"

namespace oasis::eval {

nlohmann::ordered_json mean_curves(const std::vector<ComparedRun>& runs) {
  using Json = nlohmann::ordered_json;
  constexpr std::size_t max_points = 500;
  struct Sum {
    double total = 0;
    int seeds = 0;
  };
  std::vector<std::pair<std::string, int>> methods;  // with their numbers of seeds
  std::map<std::string, std::map<std::int64_t, std::map<std::string, Sum>>>
      sums;  // by name, step and method
  for (const ComparedRun& run : runs) {
    if (methods.empty() || methods.back().first != run.method) methods.emplace_back(run.method, 0);
    ++methods.back().second;
    for (const auto& [name, curve] : report::read_curves(run.path)) {
      // Powers of ten keep the steps of a longer run among those of a shorter one.
      std::size_t stretch = 1;
      while (curve.size() > max_points * stretch) stretch *= 10;
      for (const auto& [step, value] : report::mean_over_stretches(curve, stretch)) {
        Sum& sum = sums[name][step][run.method];
        sum.total += value;
        ++sum.seeds;
      }
    }
  }
  Json curves = Json::array();
  for (auto& [name, by_step] : sums) {
    Json steps = Json::array(), series = Json::array();
    for (const auto& [step, by_method] : by_step) steps.push_back(step);
    for (const auto& [method, seeds] : methods) {
      Json values = Json::array();
      for (auto& [step, by_method] : by_step) {
        const Sum& sum = by_method[method];
        values.push_back(sum.seeds == seeds ? sum.total / seeds : NAN);
      }
      series.push_back({{"method", method}, {"values", std::move(values)}});
    }
    curves.push_back({{"name", name}, {"steps", std::move(steps)}, {"series", std::move(series)}});
  }
  return curves;
}

}  // namespace oasis::eval
