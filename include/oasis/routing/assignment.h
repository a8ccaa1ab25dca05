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
  /// `[layers, heads, patterns]`, finite, float64 on the CPU: how much each pattern changes each
  /// head's attention, compared with full attention. Lower is better.
  at::Tensor divergence;
  /// For each pattern, its FLOPs as a fraction of those of global attention, from 0 to 1: attended
  /// (query, key) pairs / tokens^2. May be empty if the policy ignores cost.
  std::vector<double> cost;
};

/// Returns, for every head, "global" or one of the problem's patterns.
using AssignmentPolicy = std::function<nn::HeadPatterns(const AssignmentProblem& problem)>;

/// Returns the policy of the OASIS paper's Algorithm 1, which keeps full ("global") attention in
/// the fraction `rho` of all heads. It finds each head's lowest-divergence pattern (the first on a
/// tie), and sorts the heads of all layers by that divergence (ties by layer, then head). The
/// `ceil(rho * heads)` heads with the highest divergence stay global; the others get their pattern.
/// Costs are ignored. Throws `oasis::Error` (usage) unless `rho` is from 0 to 1.
AssignmentPolicy rho_policy(double rho);

/// Returns a policy that minimises the heads' total divergence from full attention, using at most
/// the fraction `budget` of full attention's FLOPs. The result is optimal unless a warning says how
/// far from optimal it may be. That can happen with three or more patterns and many nearly tied
/// heads.
///
/// Throws `oasis::Error` (usage) unless `budget` is from 0 to 1. The policy throws the same error
/// if the problem has no costs, or if even the cheapest pattern exceeds the budget.
AssignmentPolicy budget_policy(double budget);

/// Runs `policy` on `problem`, and returns each head's pattern. Throws `oasis::Error` if the
/// problem breaks the rules of `AssignmentProblem`, or if the policy does not give every head
/// "global" or one of the problem's patterns.
nn::HeadPatterns assign(const AssignmentProblem& problem, const AssignmentPolicy& policy);

}  // namespace oasis::routing
