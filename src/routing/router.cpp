#include "routing/router.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>
#include <fmt/format.h>

#include <algorithm>

#include "core/files/utf8_name.h"
#include "nn/attention/pattern_cost.h"
#include "oasis/core/log.h"

namespace oasis::routing {

nn::HeadPatterns Router::assign(const at::Tensor& scores) const {
  return routing::assign({patterns, select(scores, score), cost}, policy);
}

nn::HeadMap make_head_map(const at::Tensor& scores, const nn::AttentionWindow& window, Score score,
                          double rho, const std::vector<std::string>& patterns) {
  nn::HeadMap map;
  map.window = window;
  map.rho = rho;
  map.score = to_string(score);
  map.layers = Router{score, rho_policy(rho), patterns}.assign(scores);
  return map;
}

std::string pattern_label(const std::string& name) {
  return name == "intra" ? "intra-frame" : nn::pattern_name(name);
}

std::string describe_origin(const std::string& model, const std::vector<std::string>& clips) {
  return utf8_name(fmt::format("routed with the weights of {} on {} clip{}", model, clips.size(),
                               clips.size() == 1 ? "" : "s"));
}

std::vector<double> pattern_costs(const ScoreOptions& options,
                                  const std::vector<TokenGrid>& grids) {
  const auto pairs = [&](const std::string& name) {
    const nn::AttentionPattern& pattern = nn::resolve_pattern(name, options.window);
    double sum = 0;
    for (const TokenGrid& grid : grids) sum += pattern.pairs(grid);
    return sum;
  };
  std::vector<double> costs;
  costs.reserve(options.patterns.size());
  for (const std::string& name : options.patterns) costs.push_back(pairs(name) / pairs("global"));
  return costs;
}

std::vector<double> computed_shares(const RoutingModelOptions& options, std::int64_t head_dim,
                                    const std::vector<TokenGrid>& grids) {
  std::vector<double> shares;
  for (const std::string& name : options.scores.patterns) {
    const nn::AttentionPattern& pattern = nn::resolve_pattern(name, options.scores.window);
    double computed = 0, all = 0;
    for (auto grid = grids.begin(); grid != grids.end(); ++grid) {
      if (std::find(grids.begin(), grid, *grid) != grid) continue;
      const auto clips = static_cast<double>(std::ranges::count(grids, *grid));
      computed +=
          clips * nn::computed_pairs(pattern, *grid, options.device, options.precision, head_dim);
      all += clips * nn::find_pattern("global").pairs(*grid);
    }
    shares.push_back(computed / all);
  }
  return shares;
}

void warn_of_misjudged_patterns(const ScoreOptions& options, Score score,
                                const std::vector<TokenGrid>& grids) {
  for (const std::string& name : options.patterns) {
    const auto disagrees = [&](const TokenGrid& grid) {
      return nn::disagrees_with_mask(nn::find_pattern(name), grid);
    };
    if (score == Score::output || std::ranges::none_of(grids, disagrees)) continue;
    log::warn(
        "attention pattern '{}': pairs() disagrees with its mask, and the score {} reads only the "
        "mask; if the pattern depends on content, use --score output",
        name, to_string(score));
  }
}

at::Tensor codes_of(const nn::HeadPatterns& heads, const std::vector<std::string>& patterns) {
  std::vector<std::int64_t> codes;
  for (const auto& row : heads) {
    for (const std::string& name : row) {
      const auto found = std::ranges::find(patterns, name);
      codes.push_back(found == patterns.end() ? 0 : found - patterns.begin() + 1);
    }
  }
  return at::tensor(codes, at::kLong).view({static_cast<std::int64_t>(heads.size()), -1});
}

double flops_fraction(const nn::HeadPatterns& heads, const Router& router) {
  std::vector<double> cost = {1};
  cost.insert(cost.end(), router.cost.begin(), router.cost.end());
  return at::tensor(cost, at::kDouble).take(codes_of(heads, router.patterns)).mean().item<double>();
}

ScoreComparison compare_scores(const at::Tensor& scores, Router router) {
  ScoreComparison result;
  std::array<at::Tensor, kScores.size()> codes;
  for (std::size_t i = 0; i < codes.size(); ++i) {
    router.score = kScores[i];
    result.heads[i] = router.assign(scores);
    codes[i] = codes_of(result.heads[i], router.patterns);
  }
  const auto& [forward, reverse, leaked] = codes;
  const auto count = [](const at::Tensor& heads) { return heads.sum().item<std::int64_t>(); };
  result.forward_reverse = count(forward != reverse);
  result.forward_leaked = count(forward != leaked);
  result.reverse_leaked = count(reverse != leaked);
  result.differ = count((forward != reverse) | (forward != leaked));
  return result;
}

}  // namespace oasis::routing
