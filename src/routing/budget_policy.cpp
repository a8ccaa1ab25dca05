// Assignment under a FLOP budget is a multiple-choice knapsack problem: one option per head, least
// total divergence, bounded total cost. It is solved exactly by dynamic programming over the heads.
// Only partial assignments on the Pareto front of (cost, divergence) are kept, and of those only
// the ones that the Lagrangian relaxation does not rule out.

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <tuple>
#include <utility>
#include <vector>

#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/routing/assignment.h"
#include "routing/assignment_problem.h"

namespace oasis::routing {
namespace {

/// The cost of one global head. Costs are integers, so that their sums do not depend on the order
/// of addition.
constexpr std::int64_t kGlobalCost = std::int64_t{1} << 40;

/// The maximum number of partial assignments. It bounds time and memory when many heads are nearly
/// tied. With two patterns, 360 heads have fewer distinct total costs than this.
constexpr std::size_t kMostPartials = std::size_t{1} << 16;

/// The option of each head: 0 is global, p + 1 is pattern p.
using Choices = std::vector<std::size_t>;

struct Knapsack {
  std::vector<std::vector<double>> divergence;  ///< [head][option]
  std::vector<std::int64_t> cost;               ///< [option]
  std::int64_t capacity = 0;

  /// The objective of the relaxation, in which cost has a price instead of a limit.
  double priced(std::size_t head, std::size_t option, double price) const {
    return divergence[head][option] + price * static_cast<double>(cost[option]);
  }
  std::int64_t total_cost(const Choices& choices) const {
    std::int64_t sum = 0;
    for (const std::size_t option : choices) sum += cost[option];
    return sum;
  }
  double total_divergence(const Choices& choices) const {
    double sum = 0;
    for (std::size_t head = 0; head < choices.size(); ++head) {
      sum += divergence[head][choices[head]];
    }
    return sum;
  }
};

Knapsack make_knapsack(const AssignmentProblem& problem, double budget) {
  const auto in_units = [](double cost) -> std::int64_t {
    return std::llround(cost * static_cast<double>(kGlobalCost));
  };
  Knapsack knapsack;
  const at::Tensor by_head = problem.divergence.flatten(0, 1);
  const auto values = by_head.accessor<double, 2>();
  for (std::int64_t head = 0; head < values.size(0); ++head) {
    auto& options = knapsack.divergence.emplace_back(1, 0.0);
    for (std::int64_t p = 0; p < values.size(1); ++p) options.push_back(values[head][p]);
  }
  knapsack.cost.push_back(kGlobalCost);
  for (const double cost : problem.cost) knapsack.cost.push_back(in_units(cost));
  // One unit per head absorbs the rounding, so an assignment exactly at the budget is within it.
  knapsack.capacity = (in_units(budget) + 1) * values.size(0);
  return knapsack;
}

/// Returns the optimum of the relaxation: each head independently takes its best option, and the
/// cheaper one on a tie.
Choices choose_at_price(const Knapsack& knapsack, double price) {
  Choices choices(knapsack.divergence.size(), 0);
  for (std::size_t head = 0; head < choices.size(); ++head) {
    const auto rank = [&](std::size_t option) {
      return std::pair(knapsack.priced(head, option, price), knapsack.cost[option]);
    };
    for (std::size_t option = 1; option < knapsack.cost.size(); ++option) {
      if (rank(option) < rank(choices[head])) choices[head] = option;
    }
  }
  return choices;
}

/// Returns the lowest price at which the result of `choose_at_price` fits the capacity. The
/// cheapest assignment must fit.
double lowest_price(const Knapsack& knapsack) {
  const auto fits = [&](double price) {
    return knapsack.total_cost(choose_at_price(knapsack, price)) <= knapsack.capacity;
  };
  if (fits(0)) return 0;
  double low = 0, high = 1 / static_cast<double>(kGlobalCost);
  // This loop terminates, because at an infinite price ties go to the cheapest option.
  while (!fits(high)) high *= 2;
  for (int step = 0; step < 64; ++step) {
    const double middle = (low + high) / 2;
    (fits(middle) ? high : low) = middle;
  }
  return high;
}

/// The back-pointer of a partial assignment: an index into the previous head's Pareto front, and
/// the option chosen for this head.
struct Origin {
  std::uint32_t parent = 0;
  std::uint32_t option = 0;
};

/// A partial assignment, which covers the heads that have been processed so far.
struct Partial {
  std::int64_t cost = 0;
  double divergence = 0;
  double bound = 0;  ///< a lower bound on the total divergence of any completion within the budget
  Origin origin;
};

class BudgetSearch {
 public:
  explicit BudgetSearch(const Knapsack& knapsack)
      : knapsack_(knapsack), price_(lowest_price(knapsack)) {}

  Choices run() {
    Choices best = choose_at_price(knapsack_, price_);
    const double known = knapsack_.total_divergence(best);
    const double offset = price_ * static_cast<double>(knapsack_.capacity);
    const double rounding = 1e-12 * (std::abs(known) + offset);
    const double relaxed =
        known + price_ * static_cast<double>(knapsack_.total_cost(best)) - offset;

    std::vector<Partial> front = {{0, 0, relaxed, {}}};
    std::vector<std::vector<Origin>> origins(best.size());
    for (std::size_t head = 0; head < best.size(); ++head) {
      front = extend(front, head, best[head], known + rounding);
      truncate(front);
      for (const Partial& partial : front) origins[head].push_back(partial.origin);
    }
    if (!front.empty() && front.back().divergence <= known) {
      std::size_t index = front.size() - 1;
      for (std::size_t head = best.size(); head-- > 0;) {
        best[head] = origins[head][index].option;
        index = origins[head][index].parent;
      }
    }
    if (const double gap = knapsack_.total_divergence(best) - dropped_bound_; gap > rounding) {
      log::warn(
          "too many heads are nearly tied for an exact search: the assignment is within the "
          "budget, and its total divergence is at most {:.3g} above the minimum",
          gap);
    }
    return best;
  }

 private:
  /// Returns the Pareto front after one more head, sorted by ascending cost and descending
  /// divergence. `favourite` is the head's best option in the relaxation. Any other option raises
  /// the bound by the difference of their relaxed objectives.
  std::vector<Partial> extend(const std::vector<Partial>& front, std::size_t head,
                              std::size_t favourite, double most_divergence) const {
    const auto heads_left = static_cast<std::int64_t>(knapsack_.divergence.size() - head - 1);
    const std::int64_t most_cost =
        knapsack_.capacity - heads_left * std::ranges::min(knapsack_.cost);
    std::vector<Partial> all;
    for (std::size_t option = 0; option < knapsack_.cost.size(); ++option) {
      const double regret =
          knapsack_.priced(head, option, price_) - knapsack_.priced(head, favourite, price_);
      const auto sorted = std::ssize(all);
      for (std::size_t i = 0; i < front.size(); ++i) {
        const Partial next{front[i].cost + knapsack_.cost[option],
                           front[i].divergence + knapsack_.divergence[head][option],
                           front[i].bound + regret,
                           {static_cast<std::uint32_t>(i), static_cast<std::uint32_t>(option)}};
        if (next.cost <= most_cost && next.bound <= most_divergence) all.push_back(next);
      }
      std::inplace_merge(all.begin(), all.begin() + sorted, all.end(),
                         [](const Partial& a, const Partial& b) {
                           return std::tie(a.cost, a.divergence) < std::tie(b.cost, b.divergence);
                         });
    }
    std::vector<Partial> kept;
    for (const Partial& partial : all) {
      if (kept.empty() || partial.divergence < kept.back().divergence) kept.push_back(partial);
    }
    return kept;
  }

  /// Keeps the `kMostPartials` partial assignments with the lowest bounds, still sorted by cost.
  void truncate(std::vector<Partial>& front) {
    if (front.size() <= kMostPartials) return;
    const auto first_dropped = front.begin() + static_cast<std::ptrdiff_t>(kMostPartials);
    std::nth_element(front.begin(), first_dropped, front.end(),
                     [](const Partial& a, const Partial& b) {
                       return std::tie(a.bound, a.cost) < std::tie(b.bound, b.cost);
                     });
    dropped_bound_ = std::min(dropped_bound_, first_dropped->bound);
    front.erase(first_dropped, front.end());
    std::ranges::sort(front, {}, &Partial::cost);
  }

  const Knapsack& knapsack_;
  double price_;
  /// The lowest bound among the partial assignments that `truncate` has dropped.
  double dropped_bound_ = std::numeric_limits<double>::infinity();
};

}  // namespace

AssignmentPolicy budget_policy(double budget) {
  check_fraction("budget", budget);
  return [budget](const AssignmentProblem& problem) {
    check_problem(problem);
    if (problem.cost.empty()) throw Error(ExitCode::usage, "a budget needs the patterns' costs");
    const Knapsack knapsack = make_knapsack(problem, budget);
    if (std::ranges::min(knapsack.cost) * std::ssize(knapsack.divergence) > knapsack.capacity) {
      const auto cheapest = std::ranges::min_element(problem.cost);
      throw Error(
          ExitCode::usage,
          fmt::format("a budget of {} cannot be met: the cheapest pattern, {}, takes {} of the "
                      "all-global attention FLOPs; raise the budget or add a cheaper pattern",
                      budget,
                      problem.patterns[static_cast<std::size_t>(cheapest - problem.cost.begin())],
                      std::ceil(*cheapest * 1e6) / 1e6));
    }
    const Choices choices = BudgetSearch(knapsack).run();
    auto heads = nn::all_global(problem.divergence.size(0), problem.divergence.size(1)).layers;
    auto choice = choices.begin();
    for (auto& row : heads) {
      for (std::string& name : row) {
        if (const std::size_t option = *choice++; option > 0) name = problem.patterns[option - 1];
      }
    }
    return heads;
  };
}

}  // namespace oasis::routing
