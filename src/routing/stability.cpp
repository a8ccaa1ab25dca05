#include "routing/stability.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <numeric>
#include <random>

#include "oasis/core/error.h"
#include "oasis/nn/attention_pattern.h"

namespace oasis::routing {
namespace {

constexpr std::int64_t kPaperSubset = 50;

/// A whole number below `bound`. The standard's distributions differ between libraries.
std::uint64_t draw_below(std::mt19937_64& engine, std::uint64_t bound) {
  const std::uint64_t usable = std::mt19937_64::max() - std::mt19937_64::max() % bound;
  std::uint64_t value = engine();
  while (value >= usable) value = engine();
  return value % bound;
}

/// The mean over all pairs of maps of a symmetric matrix `[maps, maps]`.
double mean_of_pairs(const at::Tensor& values) {
  const auto count = values.size(0);
  return values.triu(1).sum().item<double>() / (static_cast<double>(count * (count - 1)) / 2);
}

/// `codes`: `[maps, heads]`.
double jaccard(const at::Tensor& codes, std::size_t code) {
  const at::Tensor has = (codes == static_cast<std::int64_t>(code)).to(at::kDouble);
  const at::Tensor in_both = at::matmul(has, has.t()), count = has.sum(1);
  const at::Tensor in_any = count.unsqueeze(1) + count - in_both;
  return mean_of_pairs(at::where(in_any > 0, in_both / in_any, 1.0));
}

/// Mean Jaccard overlap of all pairs.
double mean_overlap(const std::vector<std::vector<std::int64_t>>& subsets) {
  double sum = 0;
  int pairs = 0;
  for (auto a = subsets.begin(); a != subsets.end(); ++a) {
    for (auto b = a + 1; b != subsets.end(); ++b, ++pairs) {
      std::vector<std::int64_t> both;
      std::set_intersection(a->begin(), a->end(), b->begin(), b->end(), std::back_inserter(both));
      sum += static_cast<double>(both.size()) /
             static_cast<double>(a->size() + b->size() - both.size());
    }
  }
  return sum / pairs;
}

}  // namespace

std::vector<std::int64_t> random_order(std::int64_t count, std::uint64_t seed) {
  std::vector<std::int64_t> order(static_cast<std::size_t>(count));
  std::iota(order.begin(), order.end(), 0);
  std::mt19937_64 engine(seed);
  for (std::size_t i = order.size(); i > 1; --i) {
    std::swap(order[i - 1], order[draw_below(engine, i)]);
  }
  return order;
}

std::int64_t subset_size(std::int64_t videos) {
  return videos < 2 * kPaperSubset ? std::max<std::int64_t>(videos / 2, 1) : kPaperSubset;
}

Stability measure_stability(const std::vector<std::vector<std::int64_t>>& subsets,
                            const std::function<at::Tensor(std::int64_t)>& scores,
                            const Router& router, const nn::HeadPatterns& all) {
  std::map<std::int64_t, std::vector<std::size_t>> subsets_of;  // by video
  for (std::size_t i = 0; i < subsets.size(); ++i) {
    for (const std::int64_t video : subsets[i]) subsets_of[video].push_back(i);
  }
  const bool any_empty = std::any_of(subsets.begin(), subsets.end(),
                                     [](const auto& subset) { return subset.empty(); });
  if (subsets.size() < 2 || any_empty) {
    throw Error(ExitCode::usage, "stability needs at least two videos and two subsets");
  }
  std::vector<at::Tensor> sums(subsets.size());
  for (const auto& [video, members] : subsets_of) {
    const at::Tensor of_video = scores(video);
    for (const std::size_t i : members) {
      sums[i] = sums[i].defined() ? sums[i] + of_video : of_video;
    }
  }
  Stability result;
  result.subset = static_cast<std::int64_t>(subsets.front().size());
  result.video_overlap = mean_overlap(subsets);
  std::vector<at::Tensor> codes;
  for (std::size_t i = 0; i < sums.size(); ++i) {
    const auto videos = static_cast<std::int64_t>(subsets[i].size());
    result.maps.push_back(router.assign(sums[i] / videos));
    codes.push_back(codes_of(result.maps.back(), router.patterns));
  }
  const at::Tensor maps = at::stack(codes), flat = maps.flatten(1);
  result.agreement = (flat.unsqueeze(1) == flat).to(at::kDouble).mean(-1);
  result.mean_agreement = mean_of_pairs(result.agreement);
  result.least_agreement = result.agreement.min().item<double>();
  result.disjoint_agreement = result.agreement[0][1].item<double>();
  double sum = 0;
  for (std::size_t code = 0; code <= router.patterns.size(); ++code) {
    result.jaccard_by_pattern.emplace_back(
        code == 0 ? "global" : nn::pattern_name(router.patterns[code - 1]), jaccard(flat, code));
    sum += result.jaccard_by_pattern.back().second;
  }
  result.jaccard = sum / static_cast<double>(result.jaccard_by_pattern.size());
  result.head_agreement = (maps == codes_of(all, router.patterns)).to(at::kDouble).mean(0);
  return result;
}

}  // namespace oasis::routing
