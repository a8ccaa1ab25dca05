#include <gtest/gtest.h>
#include <torch/types.h>

#include "registry.h"
#include "routing/router.h"

// Scores and head map from queries and keys.

namespace oasis::golden {
namespace {

/// `[heads, N, D]` as the scores take it: `[1, N, heads, D]`.
at::Tensor as_tokens(const at::Tensor& x) { return x.transpose(0, 1).unsqueeze(0); }

at::Tensor video_scores(const Fixture& fixture, const std::string& video, const TokenGrid& grid,
                        const routing::ScoreOptions& options) {
  const auto q = fixture.input("q." + video), k = fixture.input("k." + video);
  std::vector<at::Tensor> layers;
  for (std::int64_t layer = 0; layer < q.size(0); ++layer) {
    layers.push_back(score_sums(as_tokens(q[layer]), as_tokens(k[layer]), grid, options));
  }
  return at::cat(layers) / grid.count();
}

void check_routing(const Fixture& fixture) {
  const auto& c = fixture.config();
  const routing::ScoreOptions options{{c.at("window")[0], c.at("window")[1], c.at("window")[2]},
                                      c.at("eps")};
  std::vector<at::Tensor> videos;
  for (const auto& g : c.at("grids")) {
    videos.push_back(
        video_scores(fixture, std::to_string(videos.size()), {g[0], g[1], g[2]}, options));
  }
  const at::Tensor scores = at::stack(videos).mean(0);
  for (const auto score : routing::kScores) {
    fixture.expect_close(to_string(score), select(scores, score));
    if (c.at("score") != to_string(score)) continue;
    const routing::Router router{score, routing::rho_policy(c.at("rho"))};
    fixture.expect_close("assignment", routing::codes_of(router.assign(scores)));
  }
}

const AreaRegistration routing_registration("routing", &check_routing);

}  // namespace
}  // namespace oasis::golden
