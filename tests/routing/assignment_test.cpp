#include "oasis/routing/assignment.h"

#include <gtest/gtest.h>
#include <torch/types.h>

#include <cmath>

#include "oasis/core/error.h"
#include "routing/assignment_problem.h"
#include "routing/router.h"

namespace oasis::routing {
namespace {

nn::HeadPatterns by_rho(const at::Tensor& scores, Score score, double rho) {
  return Router{score, rho_policy(rho)}.assign(scores);
}

/// Scores of one layer, for each head intra-frame and window, the same by all three measures.
at::Tensor one_layer(const std::vector<std::pair<double, double>>& intra_window) {
  std::vector<at::Tensor> heads;
  for (const auto& [intra, window] : intra_window) {
    heads.push_back(torch::tensor({intra, window}, at::kDouble).expand({3, 2}));
  }
  return at::stack(heads).unsqueeze(0);
}

TEST(Assignment, CountsGlobalHeadsWithoutRoundingErrors) {
  EXPECT_EQ(global_heads(0.4, 360), 144);
  EXPECT_EQ(global_heads(0.55, 360), 198);
  EXPECT_EQ(global_heads(0.56, 25), 14);
  EXPECT_EQ(global_heads(0.41, 10), 5);
  EXPECT_EQ(global_heads(0, 7), 0);
  EXPECT_EQ(global_heads(1, 7), 7);
  EXPECT_THROW(global_heads(1.1, 7), Error);
  EXPECT_THROW(global_heads(std::nan(""), 7), Error);
}

TEST(Assignment, TakesTheSmallerScoreAndKeepsTheLargestGlobal) {
  const auto kinds = by_rho(one_layer({{3, 1}, {2, 5}, {9, 8}, {7, 7.5}}), Score::reverse, 0.5);
  EXPECT_EQ(kinds[0], (std::vector<std::string>{"window", "intra", "global", "global"}));
}

TEST(Assignment, DecidesTiesByLayerThenHeadAndEqualPairsForIntra) {
  const auto kinds = by_rho(at::zeros({2, 2, 3, 2}, at::kDouble), Score::forward_floor, 0.5);
  EXPECT_EQ(kinds[0], (std::vector<std::string>{"intra", "intra"}));
  EXPECT_EQ(kinds[1], (std::vector<std::string>{"global", "global"}));
}

TEST(Assignment, LeavesExactly144Of360) {
  const at::Tensor scores =
      at::arange(2160, at::kDouble).mul(7919).remainder(2160).view({30, 12, 3, 2});
  std::int64_t global = 0;
  for (const auto& row : by_rho(scores, Score::leaked_mass, 0.4)) {
    for (const auto& kind : row) global += kind == "global" ? 1 : 0;
  }
  EXPECT_EQ(global, 144);
}

TEST(Assignment, RefusesWhatIsNotANumber) {
  EXPECT_THROW(by_rho(one_layer({{1, std::nan("")}}), Score::reverse, 0.5), Error);
}

TEST(Assignment, ComparesTheThreeScores) {
  const at::Tensor scores = one_layer({{1, 2}, {2, 1}, {1, 2}});
  scores[0][1][1][1] = 3;  // by `reverse`: window -> intra
  scores[0][2][2][1] = 0;  // by `leaked_mass`: intra -> window
  const auto comparison = compare_scores(scores, {Score::reverse, rho_policy(0)});
  EXPECT_EQ(comparison.differ, 2);
  EXPECT_EQ(comparison.forward_reverse, 1);
  EXPECT_EQ(comparison.forward_leaked, 1);
  EXPECT_EQ(comparison.reverse_leaked, 2);
}

TEST(Assignment, ChoosesAmongAnyNumberOfPatterns) {
  const AssignmentProblem problem{
      {"a", "b", "c"},
      torch::tensor({3.0, 2.0, 1.0, 9.0, 9.0, 8.0, 5.0, 4.0, 4.0}, at::kDouble).view({1, 3, 3}),
      {}};
  EXPECT_EQ(assign(problem, rho_policy(0.3))[0], (std::vector<std::string>{"c", "global", "b"}));
}

TEST(Assignment, TakesAUsersPolicyAndChecksItsResult) {
  const AssignmentProblem problem{{"intra"}, at::ones({2, 1, 1}, at::kDouble), {0.5}};
  const auto returning = [&](const nn::HeadPatterns& heads) {
    return assign(problem, [&](const AssignmentProblem&) { return heads; });
  };
  const nn::HeadPatterns valid = {{"global"}, {"intra"}};
  EXPECT_EQ(returning(valid), valid);
  EXPECT_THROW(returning({{"global"}, {"window"}}), Error);
  EXPECT_THROW(returning({{"global"}}), Error);
  EXPECT_THROW(returning({{"global"}, {"intra", "intra"}}), Error);
  EXPECT_THROW(assign(problem, {}), Error);
}

TEST(Assignment, RefusesAnInvalidProblem) {
  const auto two = at::ones({1, 1, 2}, at::kDouble);
  const std::vector<AssignmentProblem> problems = {{{"a"}, two, {}},
                                                   {{"a", "a"}, two, {}},
                                                   {{"a", "global"}, two, {}},
                                                   {{"a", "b"}, two.to(at::kFloat), {}},
                                                   {{"a", "b"}, at::Tensor(), {}},
                                                   {{"a", "b"}, two, {0.5}},
                                                   {{"a", "b"}, two, {0.5, -0.1}}};
  for (const auto& problem : problems) EXPECT_THROW(assign(problem, rho_policy(0)), Error);
}

}  // namespace
}  // namespace oasis::routing
