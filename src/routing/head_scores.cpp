#include "routing/head_scores.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>
#include <ATen/TensorOperators.h>
#include <ATen/core/grad_mode.h>
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <limits>
#include <map>

#include "nn/attention/builtin_patterns.h"
#include "nn/attention/mask/block_mask.h"
#include "nn/custom_kernels.h"
#include "nn/linear.h"
#include "oasis/core/error.h"
#include "routing/assignment_problem.h"

namespace oasis::routing {
namespace {

constexpr double kInfinity = std::numeric_limits<double>::infinity();

/// The keys fall into four disjoint cells relative to a query. Intra-frame attention sees the first
/// two, window attention the first and the third.
enum Cell : std::int64_t {
  kBoth,        ///< same frame, in the window
  kIntraOnly,   ///< same frame, outside the window
  kWindowOnly,  ///< another frame, in the window
  kNeither,
};

/// Of the logits s of one cell or more: the largest, the sum of e^(s - max), and the sum of
/// e^(s - max) (s - max). They suffice for all scores: no attention map is kept, and no two nearly
/// equal numbers are ever subtracted. Without keys -inf, 0 and 0.
struct Statistics {
  at::Tensor max, z, u;
};

Statistics merged(const Statistics& a, const Statistics& b) {
  const auto max = at::maximum(a.max, b.max);
  const auto finite = max.masked_fill(max == -kInfinity, 0.0);
  const auto raise = [&](const Statistics& cell) {
    const auto shift = (cell.max - finite).masked_fill(cell.max == -kInfinity, 0.0);
    const auto factor = shift.exp();
    return Statistics{max, factor * cell.z, factor * (cell.u + shift * cell.z)};
  };
  const auto left = raise(a), right = raise(b);
  return {max, left.z + right.z, left.u + right.u};
}

/// The scores of every query that keeps some keys and loses the rest: `[..., scores]`. Exactly 0
/// where there is no rest.
at::Tensor query_scores(const Statistics& kept, const Statistics& rest, double eps) {
  const auto lse_kept = kept.max + kept.z.log(), lse_rest = rest.max + rest.z.log();
  const auto x = lse_rest - lse_kept;
  const auto reverse = at::logaddexp(x, at::zeros_like(x));  // -ln m
  const auto leaked = at::sigmoid(x);                        // 1 - m
  const auto mean_logit = rest.max + rest.u / rest.z;
  const auto forward = -at::sigmoid(-x) * reverse +
                       leaked * (mean_logit - at::logaddexp(lse_kept, lse_rest) - std::log(eps));
  return at::stack({forward, reverse, leaked}, -1).masked_fill((rest.z == 0).unsqueeze(-1), 0.0);
}

/// Statistics of every query `[..., N, cells, 3]`, as `nn::routing_cells` has them, to the sums of
/// their scores `[..., scores, patterns]`.
at::Tensor sum_scores(const at::Tensor& cells, double eps) {
  const auto of = [&](Cell cell) {
    const auto one = cells.select(-2, cell).to(at::kDouble);
    return Statistics{one.select(-1, 0), one.select(-1, 1), one.select(-1, 2)};
  };
  const auto both = of(kBoth), intra = of(kIntraOnly), window = of(kWindowOnly);
  const auto neither = of(kNeither);
  return at::stack({query_scores(merged(both, intra), merged(window, neither), eps),
                    query_scores(merged(both, window), merged(intra, neither), eps)},
                   -1)
      .sum(-3);
}

/// The cell of each key for queries first to first + count - 1: `[count, N]`.
at::Tensor cell_numbers(const TokenGrid& grid, const nn::AttentionWindow& window,
                        std::int64_t first, std::int64_t count) {
  const auto token = at::arange(grid.count(), at::kLong);
  const auto distance = [&](const at::Tensor& place) {
    return (place.narrow(0, first, count).unsqueeze(1) - place).abs();
  };
  const auto frames = distance(token.div(grid.per_frame(), "floor"));
  const auto rows = distance(token.div(grid.cols, "floor").remainder(grid.rows));
  const auto cols = distance(token.remainder(grid.cols));
  const auto outside =
      (frames > window.frames / 2) | (rows > window.rows / 2) | (cols > window.cols / 2);
  return (frames > 0).to(at::kLong) * kWindowOnly + outside.to(at::kLong);
}

/// Logits `[count, N]` to the statistics of the cells, `[count, cells, 3]`.
at::Tensor cell_statistics(const at::Tensor& logits, const at::Tensor& numbers) {
  const auto none = at::zeros({logits.size(0), kNeither + 1}, logits.options());
  const auto max = (none - kInfinity).scatter_reduce(1, numbers, logits, "amax");
  const auto distance = logits - max.gather(1, numbers);
  const auto weight = distance.exp();
  return at::stack(
      {max, none.scatter_add(1, numbers, weight), none.scatter_add(1, numbers, weight * distance)},
      -1);
}

/// Turns one head's logits `[count, N]` into the sums of their scores, `[scores, patterns]`.
using BlockScorer = std::function<at::Tensor(const at::Tensor& logits)>;

/// Sums over all queries, `[B, heads, scores, patterns]`, on the device of q. `scorer_for` is given
/// each block's first query and length. Blocks are of a fixed size and their sums are added in
/// their order, so that the number of threads has no influence.
at::Tensor blockwise_sums(
    const at::Tensor& q, const at::Tensor& k,
    const std::function<BlockScorer(std::int64_t, std::int64_t)>& scorer_for) {
  const std::int64_t logits_at_once = q.is_cpu() ? 1 << 19 : 1 << 24;  // of a thread
  const auto type = q.is_cpu() ? at::kDouble : at::kFloat;
  const auto batch = q.size(0), tokens = q.size(1), heads = q.size(2);
  const double scale = 1 / std::sqrt(static_cast<double>(q.size(3)));
  const auto block = std::clamp<std::int64_t>(logits_at_once / tokens, 1, tokens);
  std::vector<at::Tensor> sums(static_cast<std::size_t>((tokens + block - 1) / block));
  const auto score_blocks = [&](std::int64_t begin, std::int64_t end) {
    const at::NoGradGuard no_grad;
    for (std::int64_t i = begin; i < end; ++i) {
      const auto first = i * block, count = std::min(block, tokens - first);
      const BlockScorer scorer = scorer_for(first, count);
      std::vector<at::Tensor> each;
      for (std::int64_t head = 0; head < batch * heads; ++head) {
        const auto of_head = [&](const at::Tensor& x) {
          return x.select(0, head / heads).select(1, head % heads);
        };
        const auto queries = of_head(q).narrow(0, first, count).to(type) * scale;
        each.push_back(scorer(at::matmul(queries, of_head(k).to(type).t())));
      }
      sums[static_cast<std::size_t>(i)] = at::stack(each);
    }
  };
  if (q.is_cpu()) {
    at::parallel_for(0, std::ssize(sums), 1, score_blocks);
  } else {
    score_blocks(0, std::ssize(sums));
  }
  for (std::size_t i = 1; i < sums.size(); ++i) sums.front() += sums[i];
  return sums.front().unflatten(0, {batch, heads});
}

/// Intra-frame and `window` in one pass: `[B, heads, scores, 2]` on the CPU.
at::Tensor fused_sums(const at::Tensor& q, const at::Tensor& k, const TokenGrid& grid,
                      const nn::AttentionWindow& window, double eps) {
  if (const auto cells = nn::try_routing_cells(q, k, grid, window)) {
    return sum_scores(*cells, eps).cpu();
  }
  return blockwise_sums(q.cpu(), k.cpu(), [&](std::int64_t first, std::int64_t count) {
    return [eps, numbers = cell_numbers(grid, window, first, count)](const at::Tensor& logits) {
      return sum_scores(cell_statistics(logits, numbers), eps);
    };
  });
}

/// Logits and mask `[count, N]` to the sums of the queries' scores, `[scores]`.
at::Tensor masked_scores(const at::Tensor& logits, const at::Tensor& mask, double eps) {
  const auto max_kept = at::where(mask, logits, -kInfinity).amax(1, /*keepdim=*/true);
  const auto max_rest = at::where(mask, -kInfinity, logits).amax(1, /*keepdim=*/true);
  const auto distance = logits - at::where(mask, max_kept, max_rest);
  const auto weight = distance.exp();
  const auto statistics = [&](const at::Tensor& max, const at::Tensor& weights) {
    return Statistics{max.squeeze(1).to(at::kDouble), weights.sum(1).to(at::kDouble),
                      (weights * distance).sum(1).to(at::kDouble)};
  };
  return query_scores(statistics(max_kept, at::where(mask, weight, 0.0)),
                      statistics(max_rest, at::where(mask, 0.0, weight)), eps)
      .sum(0);
}

/// Any patterns by their masks, in one pass: `[B, heads, scores, patterns]` on the CPU.
at::Tensor masked_sums(const at::Tensor& q, const at::Tensor& k, const TokenGrid& grid,
                       const std::vector<const nn::AttentionPattern*>& patterns, double eps) {
  const auto scorer_for = [&](std::int64_t first, std::int64_t count) {
    const auto queries = at::arange(first, first + count, at::kLong);
    std::vector<at::Tensor> masks;
    masks.reserve(patterns.size());
    for (const auto* pattern : patterns) {
      masks.push_back(nn::mask_rows(*pattern, grid, queries).to(q.device()));
    }
    return [eps, masks](const at::Tensor& logits) {
      std::vector<at::Tensor> each;
      each.reserve(masks.size());
      for (const at::Tensor& mask : masks) each.push_back(masked_scores(logits, mask, eps));
      return at::stack(each, -1);
    };
  };
  return blockwise_sums(q, k, scorer_for).cpu();
}

}  // namespace

std::string to_string(Score score) {
  if (score == Score::output) return "output";
  if (score == Score::reverse) return "reverse";
  return score == Score::leaked_mass ? "leaked_mass" : "forward_floor";
}

at::Tensor select(const at::Tensor& scores, Score score) {
  return scores.select(2, score == Score::output ? 0 : static_cast<std::int64_t>(score));
}

std::vector<std::string> default_patterns() { return {"intra", "window"}; }

void check_score_options(const ScoreOptions& options) {
  nn::check_window(options.window);
  for (const std::string& name : options.patterns) nn::find_pattern(name);
  check_candidates(options.patterns);
  if (!(options.eps > 0 && options.eps < 1)) {
    throw Error(ExitCode::usage, fmt::format("eps {} is not between 0 and 1", options.eps));
  }
}

at::Tensor score_sums(const at::Tensor& q, const at::Tensor& k, const TokenGrid& grid,
                      const ScoreOptions& options) {
  if (q.dim() != 4 || q.sizes() != k.sizes() || q.size(1) != grid.count() || q.numel() == 0) {
    throw Error("routing scores: q and k must have one shape [batch, tokens, heads, dim]");
  }
  check_score_options(options);
  std::map<std::string, at::Tensor> sums;  // by pattern, [B, heads, scores]
  std::vector<const nn::AttentionPattern*> masked;
  for (const std::string& name : options.patterns) {
    const nn::AttentionPattern& pattern = nn::resolve_pattern(name, options.window);
    if (const auto window = nn::window_of(pattern)) {
      const at::Tensor both = fused_sums(q, k, grid, *window, options.eps);
      sums.emplace("intra", both.select(-1, 0));
      sums.emplace(name, both.select(-1, 1));
    } else if (name != "intra") {
      masked.push_back(&pattern);
    }
  }
  if (sums.empty() && std::ranges::count(options.patterns, std::string("intra")) > 0) {
    sums.emplace("intra", fused_sums(q, k, grid, options.window, options.eps).select(-1, 0));
  }
  if (!masked.empty()) {
    const auto each = masked_sums(q, k, grid, masked, options.eps).unbind(-1);
    for (std::size_t i = 0; i < masked.size(); ++i) sums.emplace(masked[i]->name(), each[i]);
  }
  std::vector<at::Tensor> ordered;
  ordered.reserve(options.patterns.size());
  for (const std::string& name : options.patterns) ordered.push_back(sums.at(name));
  return at::stack(ordered, -1);
}

at::Tensor pooled_attention(const at::Tensor& q, const at::Tensor& k, std::int64_t side) {
  constexpr std::int64_t weights_per_block = 1 << 24;
  const at::NoGradGuard no_grad;
  const auto tokens = q.size(1);
  const auto cells =
      at::arange(tokens, q.options().dtype(at::kLong)).mul(side).div(tokens, "floor");
  const auto members = at::one_hot(cells, side).to(at::kFloat);  // [N, side]
  const auto queries = nn::separate_matrices(q.transpose(1, 2)).to(at::kFloat) / std::sqrt(static_cast<double>(q.size(3)));
  const auto keys = nn::separate_matrices(k.transpose(1, 2)).to(at::kFloat).transpose(2, 3);
  const auto block =
      std::clamp<std::int64_t>(weights_per_block / (q.size(0) * q.size(2) * tokens), 1, tokens);
  at::Tensor sums = at::zeros({q.size(0), q.size(2), side, side}, members.options());
  for (std::int64_t first = 0; first < tokens; first += block) {
    const auto count = std::min(block, tokens - first);
    const auto weights = at::matmul(queries.narrow(2, first, count), keys).softmax(-1);
    at::Tensor pool = members.narrow(0, first, count).t();
    // cuBLAS must not broadcast (nn/linear.h).
    if (pool.is_cuda()) pool = pool.repeat({q.size(0), q.size(2), 1, 1});
    sums += at::matmul(pool, at::matmul(weights, members));
  }
  return sums / members.sum(0).unsqueeze(1);
}

at::Tensor query_attention(const at::Tensor& q, const at::Tensor& k, std::int64_t token) {
  const at::NoGradGuard no_grad;
  const auto query = q.select(1, token).unsqueeze(2).to(at::kFloat);  // [B, heads, 1, D]
  const auto keys = nn::separate_matrices(k.permute({0, 2, 3, 1})).to(at::kFloat);  // [B, heads, D, N]
  const auto logits = at::matmul(query, keys).squeeze(2);
  return (logits / std::sqrt(static_cast<double>(q.size(3)))).softmax(-1);
}

}  // namespace oasis::routing
