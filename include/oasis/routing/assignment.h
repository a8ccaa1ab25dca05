#pragma once

#include <ATen/core/Tensor.h>

#include <functional>
#include <string>
#include <vector>

#include "oasis/nn/head_map.h"

// Routing chooses an attention pattern for each head in two steps. First, every head is scored by
// how much each pattern changes its attention. Then an assignment policy, declared here, chooses
// the patterns from those scores. See docs/attention-patterns.md.

namespace oasis::routing {

/// The input of an assignment policy: the candidate attention patterns, with their scores and
/// costs. Any head may also stay "global", which has divergence 0 and cost 1.
struct AssignmentProblem {
  /// The candidates: at least one, all different, without "global".
  std::vector<std::string> patterns;
  /// `[layers, heads, patterns]`, finite, float64 on the CPU: how far a head's attention under the
  /// pattern is from its global attention. Lower is better.
  at::Tensor divergence;
  /// For each pattern, its FLOPs as a fraction of those of global attention, from 0 to 1:
  /// `pairs(grid) / (tokens * tokens)`. May be empty if the policy ignores cost.
  std::vector<double> cost;
};

/// Returns, for every head, "global" or one of the problem's patterns.
using AssignmentPolicy = std::function<nn::HeadPatterns(const AssignmentProblem& problem)>;

/// The policy of the paper's Algorithm 1, which keeps the fraction `rho` of all heads global. Each
/// head's candidate is the pattern with its lowest divergence (the first on a tie). The heads of
/// all layers are sorted by that divergence (ties by layer, then head). The `ceil(rho * heads)`
/// heads with the highest divergence stay global, and the others take their candidate. Costs are
/// ignored. Throws `oasis::Error` (usage) unless `rho` is from 0 to 1.
AssignmentPolicy rho_policy(double rho);

/// Returns a policy that minimises the total divergence while the attention FLOPs stay within
/// `budget`, a fraction of the FLOPs with all heads global. The result is optimal, except that with
/// three or more patterns and many nearly tied heads, a warning may give a bound on its distance
/// from the optimum.
///
/// Throws `oasis::Error` (usage) unless `budget` is from 0 to 1. The policy throws the same error
/// if the problem has no costs, or if even the cheapest pattern exceeds the budget.
AssignmentPolicy budget_policy(double budget);

/// Runs `policy` on `problem`, and returns each head's pattern. Throws `oasis::Error` if the
/// problem breaks the rules of `AssignmentProblem`, or if the policy does not give every head
/// "global" or one of the problem's patterns.
nn::HeadPatterns assign(const AssignmentProblem& problem, const AssignmentPolicy& policy);

}  // namespace oasis::routing
