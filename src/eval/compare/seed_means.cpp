#include "eval/compare/seed_means.h"

#include <utility>

#include "eval/mean_interval.h"

namespace oasis::eval {
namespace {

/// Adds `values` to `sums`, and drops the sums to which it has nothing to add.
void add_scores(SeedMeans& sums, const SeedMeans& values) {
  std::erase_if(sums, [&](const auto& sum) { return !values.contains(sum.first); });
  for (auto& [key, sum] : sums) sum += values.at(key);
}

}  // namespace

EvaluationResult mean_over_seeds(std::span<EvaluationResult> seeds) {
  EvaluationResult mean = std::move(seeds.front());
  if (seeds.size() == 1) return mean;
  for (const EvaluationResult& seed : seeds.subspan(1)) {
    std::map<std::string, SeedMeans> scores;
    for (const ClipResult& clip : seed.clips) scores[clip.name] = clip.scores;
    for (ClipResult& clip : mean.clips) add_scores(clip.scores, scores[clip.name]);
    add_scores(mean.means, seed.means);
    mean.is_deflickered = mean.is_deflickered || seed.is_deflickered;
  }
  const auto divide = [&](SeedMeans& sums) {
    for (auto& [key, sum] : sums) sum /= static_cast<double>(seeds.size());
  };
  divide(mean.means);
  for (ClipResult& clip : mean.clips) {
    divide(clip.scores);
    clip.per_frame.clear();
    clip.luma_spectrum.clear();
  }
  return mean;
}

double seed_deviation(const std::vector<SeedMeans>& seeds, const std::string& key) {
  std::vector<double> values;
  values.reserve(seeds.size());
  for (const SeedMeans& seed : seeds) values.push_back(seed.at(key));
  return standard_deviation(values);
}

}  // namespace oasis::eval
