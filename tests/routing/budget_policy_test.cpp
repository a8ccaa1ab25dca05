#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <string>
#include <vector>

#include "oasis/core/error.h"
#include "oasis/routing/assignment.h"

namespace oasis::routing {
namespace {

struct Totals {
  double divergence = 0;
  double cost = 0;  ///< mean over the heads
};

Totals totals_of(const nn::HeadPatterns& heads, const AssignmentProblem& problem) {
  const auto divergence = problem.divergence.accessor<double, 3>();
  Totals totals;
  for (std::int64_t layer = 0; layer < divergence.size(0); ++layer) {
    for (std::int64_t head = 0; head < divergence.size(1); ++head) {
      const auto& name = heads[static_cast<std::size_t>(layer)][static_cast<std::size_t>(head)];
      const auto p = std::ranges::find(problem.patterns, name) - problem.patterns.begin();
      totals.divergence += name == "global" ? 0 : divergence[layer][head][p];
      totals.cost += name == "global" ? 1 : problem.cost[static_cast<std::size_t>(p)];
    }
  }
  totals.cost /= static_cast<double>(divergence.size(0) * divergence.size(1));
  return totals;
}

/// The totals of all (patterns + 1) ^ heads assignments.
std::vector<Totals> all_assignments(const AssignmentProblem& problem) {
  const auto by_head = problem.divergence.flatten(0, 1);
  const auto divergence = by_head.accessor<double, 2>();
  const auto heads = static_cast<double>(by_head.size(0));
  std::vector<Totals> all(1);
  for (std::int64_t head = 0; head < by_head.size(0); ++head) {
    std::vector<Totals> longer;
    for (const Totals& before : all) {
      longer.push_back({before.divergence, before.cost + 1 / heads});
      for (std::int64_t p = 0; p < by_head.size(1); ++p) {
        longer.push_back({before.divergence + divergence[head][p],
                          before.cost + problem.cost[static_cast<std::size_t>(p)] / heads});
      }
    }
    all.swap(longer);
  }
  return all;
}

TEST(BudgetPolicy, EqualsBruteForce) {
  torch::manual_seed(3);
  for (int round = 0; round < 30; ++round) {
    AssignmentProblem problem{
        {"a", "b", "c"}, torch::rand({2, 3, 3}, at::kDouble), {0.1, 0.2, 0.5}};
    if (round % 3 == 1) problem.divergence = (problem.divergence * 3).floor();  // ties and zeros
    // Make the divergence nearly proportional to the saving, the worst case for a greedy search.
    if (round % 3 == 2) {
      for (double& cost : problem.cost) cost = torch::rand({}).item<double>();
      problem.cost[0] /= 10;
      problem.divergence = 1 - torch::tensor(problem.cost, at::kDouble) + problem.divergence / 50;
    }
    const std::vector<Totals> all = all_assignments(problem);
    for (const double budget : {0.1, 0.15, 0.2, 0.31, 0.5, 0.77, 0.9, 1.0}) {
      double least = std::numeric_limits<double>::infinity();
      for (const Totals& one : all) {
        if (one.cost <= budget + 1e-12) least = std::min(least, one.divergence);
      }
      const Totals found = totals_of(assign(problem, budget_policy(budget)), problem);
      EXPECT_LE(found.cost, budget + 1e-12) << "round " << round;
      EXPECT_NEAR(found.divergence, least, 1e-12) << "round " << round << ", budget " << budget;
    }
  }
}

TEST(BudgetPolicy, IsNoWorseThanAlgorithm1AtItsCostOnAFullSizeModel) {
  torch::manual_seed(4);
  const AssignmentProblem problem{
      {"a", "b", "c", "d"}, torch::rand({30, 12, 4}, at::kDouble), {0.2, 0.0148, 0.00125, 0.071}};
  const Totals paper = totals_of(assign(problem, rho_policy(0.4)), problem);
  const Totals found = totals_of(assign(problem, budget_policy(paper.cost)), problem);
  EXPECT_LE(found.cost, paper.cost + 1e-12);
  EXPECT_LT(found.divergence, paper.divergence);
}

TEST(BudgetPolicy, SaysWhenTiesPreventAnExactSearch) {
  // With uniform attention a head's divergence equals its saving, so every assignment is on the
  // Pareto front.
  AssignmentProblem problem;
  for (const double prime : {2.0, 3.0, 5.0, 7.0, 11.0, 13.0, 17.0, 19.0, 23.0}) {
    problem.patterns.push_back(std::to_string(prime));
    problem.cost.push_back(1 / std::sqrt(prime));
  }
  problem.divergence = (1 - torch::tensor(problem.cost, at::kDouble)).expand({1, 12, 9});
  testing::internal::CaptureStderr();
  const Totals found = totals_of(assign(problem, budget_policy(0.45)), problem);
  EXPECT_THAT(testing::internal::GetCapturedStderr(), testing::HasSubstr("above the minimum"));
  EXPECT_LE(found.cost, 0.45 + 1e-12);
  EXPECT_GT(found.cost, 0.449);
}

TEST(BudgetPolicy, PrefersTheCheaperOfEqualAssignments) {
  const AssignmentProblem problem{{"a", "b"}, at::zeros({1, 2, 2}, at::kDouble), {0.5, 0.25}};
  EXPECT_THAT(assign(problem, budget_policy(1))[0], testing::Each("b"));
}

TEST(BudgetPolicy, RefusesWhatCannotBeMet) {
  AssignmentProblem problem{{"a", "b"}, at::ones({1, 2, 2}, at::kDouble), {0.5, 0.25}};
  EXPECT_THAT([&] { assign(problem, budget_policy(0.2)); },
              testing::ThrowsMessage<Error>(testing::HasSubstr("cheapest pattern, b, takes 0.25")));
  EXPECT_THROW(budget_policy(1.5), Error);
  EXPECT_THROW(budget_policy(std::nan("")), Error);
  problem.cost.clear();
  EXPECT_THROW(assign(problem, budget_policy(0.5)), Error);
}

}  // namespace
}  // namespace oasis::routing
