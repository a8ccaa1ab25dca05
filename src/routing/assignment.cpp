#include "oasis/routing/assignment.h"

#include <ATen/Functions.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <set>

#include "oasis/core/error.h"
#include "oasis/nn/attention_pattern.h"
#include "routing/assignment_problem.h"

namespace oasis::routing {
namespace {

void check_assignment(const nn::HeadPatterns& heads, const AssignmentProblem& problem) {
  const auto layers = problem.divergence.size(0), per_layer = problem.divergence.size(1);
  const auto has_all_heads = [&](const auto& row) { return std::ssize(row) == per_layer; };
  if (std::ssize(heads) != layers || !std::ranges::all_of(heads, has_all_heads)) {
    throw Error(
        fmt::format("the assignment policy must return {} layers of {} heads", layers, per_layer));
  }
  for (const auto& row : heads) {
    for (const std::string& name : row) {
      if (name == "global" || std::ranges::count(problem.patterns, name) > 0) continue;
      throw Error(fmt::format("the assignment policy chose '{}', which is not one of global, {}",
                              name, fmt::join(problem.patterns, ", ")));
    }
  }
}

}  // namespace

void check_candidates(const std::vector<std::string>& patterns) {
  if (patterns.empty()) {
    throw Error(ExitCode::usage, "routing needs at least one attention pattern besides global");
  }
  std::set<std::string> seen = {"global"};
  for (const std::string& name : patterns) {
    if (seen.insert(nn::pattern_name(name)).second) continue;
    throw Error(ExitCode::usage,
                fmt::format("attention pattern '{}' is already a candidate; list it once",
                            nn::pattern_name(name)));
  }
}

void check_problem(const AssignmentProblem& problem) {
  check_candidates(problem.patterns);
  const at::Tensor& divergence = problem.divergence;
  if (!divergence.defined() || divergence.dim() != 3 || divergence.numel() == 0 ||
      divergence.size(2) != std::ssize(problem.patterns) || !divergence.is_cpu() ||
      divergence.scalar_type() != at::kDouble) {
    throw Error(fmt::format("the divergences must be a float64 CPU tensor [layers, heads, {}]",
                            problem.patterns.size()));
  }
  if (!divergence.isfinite().all().item<bool>()) {
    throw Error("a head's divergence is not finite: are the model's weights damaged?");
  }
  const auto is_fraction = [](double cost) { return cost >= 0 && cost <= 1; };
  if ((!problem.cost.empty() && problem.cost.size() != problem.patterns.size()) ||
      !std::ranges::all_of(problem.cost, is_fraction)) {
    throw Error(fmt::format("the patterns {} need one cost each, from 0 to 1, not [{}]",
                            fmt::join(problem.patterns, ", "), fmt::join(problem.cost, ", ")));
  }
}

void check_fraction(const char* name, double value) {
  if (value >= 0 && value <= 1) return;
  throw Error(ExitCode::usage, fmt::format("{} {} is not from 0 to 1", name, value));
}

std::int64_t global_heads(double rho, std::int64_t heads) {
  check_fraction("rho", rho);
  const auto count = static_cast<std::int64_t>(std::ceil(rho * static_cast<double>(heads) - 1e-9));
  return std::clamp<std::int64_t>(count, 0, heads);
}

AssignmentPolicy rho_policy(double rho) {
  check_fraction("rho", rho);
  return [rho](const AssignmentProblem& problem) {
    check_problem(problem);
    const auto by_head = problem.divergence.flatten(0, 1);
    const auto per_layer = problem.divergence.size(1), total = by_head.size(0);
    const auto candidate = by_head.argmin(1);  // the first of equal ones
    const auto order = by_head.amin(1).argsort(/*stable=*/true, /*dim=*/0, /*descending=*/false);
    nn::HeadPatterns heads = nn::all_global(problem.divergence.size(0), per_layer).layers;
    for (std::int64_t i = 0; i < total - global_heads(rho, total); ++i) {
      const auto head = order[i].item<std::int64_t>();
      heads[static_cast<std::size_t>(head / per_layer)]
           [static_cast<std::size_t>(head % per_layer)] =
               problem.patterns[static_cast<std::size_t>(candidate[head].item<std::int64_t>())];
    }
    return heads;
  };
}

nn::HeadPatterns assign(const AssignmentProblem& problem, const AssignmentPolicy& policy) {
  if (!policy) throw Error("the assignment policy is an empty function");
  check_problem(problem);
  nn::HeadPatterns heads = policy(problem);
  check_assignment(heads, problem);
  return heads;
}

}  // namespace oasis::routing
