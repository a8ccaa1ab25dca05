#include "train/run/run_rules.h"

#include <algorithm>

namespace oasis::train {
namespace {

CheckpointFacts newest_proved(const std::vector<CheckpointFacts>& all) {
  const auto found = std::ranges::find_if(all.rbegin(), all.rend(), &CheckpointFacts::proved);
  return found == all.rend() ? CheckpointFacts() : *found;
}

}  // namespace

std::vector<std::int64_t> surplus_checkpoints(const std::vector<CheckpointFacts>& all,
                                              const Retention& retention) {
  const std::int64_t good = newest_proved(all).step;
  const std::int64_t from =
      good > 0 ? std::max(good + 1, retention.provable_from) : retention.fallback_from;
  const auto next = std::ranges::lower_bound(all, from, {}, &CheckpointFacts::step);
  std::vector<std::int64_t> surplus;
  for (auto each = all.begin(); all.end() - each > retention.keep_last; ++each) {
    if (each->step != good && each != next) surplus.push_back(each->step);
  }
  return surplus;
}

std::vector<std::int64_t> expendable_checkpoints(const std::vector<CheckpointFacts>& all,
                                                 bool may_delete_good) {
  const std::int64_t good = newest_proved(all).step;
  std::vector<std::int64_t> steps;
  for (std::size_t i = 0; i + 1 < all.size(); ++i) steps.push_back(all[i].step);
  if (std::erase(steps, good) > 0 && may_delete_good) steps.push_back(good);
  return steps;
}

std::int64_t peak_checkpoints(std::int64_t steps, std::int64_t save_every, std::int64_t keep_last,
                              std::int64_t proof_steps) {
  const std::int64_t earlier_saves = (steps - 1) / save_every;
  // Count the checkpoints at the last save, when the number peaks. `lacking` is how many more
  // healthy steps the previous checkpoint would then need to count as good.
  const std::int64_t lacking = proof_steps - (steps - earlier_saves * save_every);
  const std::int64_t unproved = lacking > 0 ? (lacking - 1) / save_every + 1 : 0;
  const auto for_recovery = std::clamp<std::int64_t>(unproved + 1 - keep_last, 0, 2);
  return std::min(earlier_saves, keep_last + for_recovery) + 1;
}

CheckpointFacts restart_after_divergence(std::vector<CheckpointFacts> all, std::int64_t resumed_at,
                                         std::int64_t last_finite) {
  if (const CheckpointFacts good = newest_proved(all); good.proved) return good;
  std::erase_if(all, [&](const CheckpointFacts& each) { return each.step >= last_finite; });
  for (auto each = all.rbegin(); each != all.rend(); ++each) {
    if (each->step <= resumed_at && !each->doubted) return *each;
  }
  return all.empty() ? CheckpointFacts() : all.front();
}

SetAside results_to_set_aside(const ResultSteps& results, std::int64_t step) {
  const bool model = results.model > step;
  const bool best = results.best > step && (step == 0 || model || results.best <= results.ended);
  return {model, best, model || best || (step == 0 && results.ended > 0)};
}

BestAction best_action(const std::optional<ModelScore>& best, const ModelScore& candidate) {
  const double merit = candidate.merit(candidate.metric);
  if (merit == -HUGE_VAL) return BestAction::keep;
  if (!best || best->metric != candidate.metric ||
      !best->is_comparable(candidate, candidate.metric)) {
    return BestAction::restart;
  }
  return merit > best->merit(candidate.metric) ? BestAction::replace : BestAction::keep;
}

}  // namespace oasis::train
