#include "eval/compare/cost_comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <set>
#include <tuple>

#include "eval/mean_interval.h"
#include "model/oasis/model_cost.h"
#include "oasis/model/clip_model.h"

namespace oasis::eval {
namespace {

/// What must be equal for two times to be comparable.
struct TimingSetup {
  std::set<std::string> devices;  ///< each with its precision
  /// The set, name, LQ content, timed frames and size of each clip.
  std::set<std::tuple<std::string, std::string, std::string, std::int64_t, int, int>> clips;

  bool operator==(const TimingSetup&) const = default;
};

/// The costs of all seeds of a method.
struct SeedCosts {
  std::string method;
  std::vector<double> parameters = {}, macs = {}, seconds = {};  ///< NaN where unknown
  std::string count_problem = {}, time_problem = {};
  TimingSetup setup = {};
};

void add_counts(const Source& seed, SeedCosts& costs) {
  MethodCost cost = seed.results.begin()->second.cost;
  for (const auto& [set, result] : seed.results) {
    if (result.cost.parameters != cost.parameters || result.cost.macs != cost.macs) {
      cost = {.problem = "its sets were scored with different models or releases"};
      break;
    }
  }
  costs.parameters.push_back(cost.parameters ? static_cast<double>(*cost.parameters) / 1e6 : NAN);
  costs.macs.push_back(cost.macs.value_or(NAN) / 1e12);
  if (cost.macs) return;
  costs.count_problem = cost.problem.empty()
                            ? "its results store no count; score it with oasis-eval --model"
                            : cost.problem;
}

void add_time(const Source& seed, SeedCosts& costs) {
  TimingSetup setup;
  double seconds = 0, frames = 0;
  bool is_complete = true;
  for (const auto& [set, result] : seed.results) {
    for (const ClipResult& clip : result.clips) {
      if (!clip.error.empty()) continue;
      const ClipTiming& timing = clip.timing;
      is_complete = is_complete && timing.frames > 0;
      seconds += timing.seconds;
      frames += static_cast<double>(timing.frames);
      setup.devices.insert(timing.device + ", " + timing.precision);
      setup.clips.emplace(set, clip.name, clip.input_identity.first_frame, timing.frames,
                          clip.width, clip.height);
    }
  }
  if (!is_complete || frames == 0) {
    costs.time_problem =
        "not all of its clips were timed; score it with oasis-eval --model --fresh, without "
        "--frames";
    return;
  }
  if (setup.devices.size() > 1 || (!costs.seconds.empty() && setup != costs.setup)) {
    costs.time_problem = "its clips or seeds differ in device, precision or test sets";
  }
  costs.setup = setup;
  costs.seconds.push_back(seconds / frames);
}

/// Returns the first method of the largest group whose times are comparable, or null.
const SeedCosts* find_timed_reference(const std::vector<SeedCosts>& methods) {
  const auto group_size = [&methods](const SeedCosts& own) {
    return std::ranges::count_if(methods, [&own](const SeedCosts& other) {
      return own.time_problem.empty() && other.time_problem.empty() && own.setup == other.setup;
    });
  };
  const auto found = std::ranges::max_element(methods, {}, group_size);
  return found->time_problem.empty() ? &*found : nullptr;
}

/// Says why the time of `costs` cannot stand beside that of `reference`, or returns "".
std::string describe_other_setup(const SeedCosts& costs, const SeedCosts& reference) {
  if (costs.setup.devices != reference.setup.devices) {
    return "it ran on " + *costs.setup.devices.begin();
  }
  return costs.setup == reference.setup ? "" : "it ran on other clips than " + reference.method;
}

void add_cost_value(CostComparison::Row& row, const std::string& method,
                    const std::vector<double>& seeds) {
  if (std::ranges::any_of(seeds, [](double value) { return std::isnan(value); })) return;
  const auto [least, most] = std::ranges::minmax(seeds);
  row.values[method] =
      least == most ? CostComparison::Value{least}
                    : CostComparison::Value{mean_interval(seeds).mean, standard_deviation(seeds)};
}

CostComparison::Row cost_row(const char* key, const char* label, int decimals) {
  return {{key, label, /*unit=*/"", /*definition=*/"", /*higher_is_better=*/false, decimals}};
}

}  // namespace

CostComparison compare_costs(const std::vector<Source>& sources) {
  std::vector<SeedCosts> methods;
  for (const Source& source : sources) {
    auto own = std::ranges::find(methods, source.label, &SeedCosts::method);
    if (own == methods.end()) own = methods.insert(own, {source.label});
    add_counts(source, *own);
    add_time(source, *own);
  }
  auto parameters = cost_row("million_parameters", "Params (M)", 3),
       macs = cost_row("tera_macs", "MACs (T)", 3),
       seconds = cost_row("seconds_per_frame", "Time (s/frame)", 4);
  std::vector<std::string> notes = {
      fmt::format("MACs are for {} output frames of {}x{}", model::kCostClip.frames,
                  model::kScale * model::kCostClip.width, model::kScale * model::kCostClip.height)};
  const SeedCosts* reference = find_timed_reference(methods);
  if (reference != nullptr) notes.push_back("times are from " + *reference->setup.devices.begin());
  for (const SeedCosts& costs : methods) {
    add_cost_value(parameters, costs.method, costs.parameters);
    add_cost_value(macs, costs.method, costs.macs);
    if (!costs.count_problem.empty()) {
      notes.push_back(fmt::format("{} has no MACs: {}", costs.method, costs.count_problem));
    }
    const std::string problem = costs.time_problem.empty() && reference != nullptr
                                    ? describe_other_setup(costs, *reference)
                                    : costs.time_problem;
    if (problem.empty()) {
      add_cost_value(seconds, costs.method, costs.seconds);
    } else {
      notes.push_back(fmt::format("{} has no time: {}", costs.method, problem));
    }
  }
  return {{parameters, macs, seconds}, notes};
}

}  // namespace oasis::eval
