#include "routing/output_score.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <torch/types.h>

#include "model/wan/wan_dit_block.h"
#include "nn/attention/mask/block_mask.h"
#include "routing/router.h"
#include "support/paths.h"

namespace oasis::routing {
namespace {

class OutputScore : public testing::Test {
 protected:
  static at::Tensor clip() {
    auto generator = at::detail::createCPUGenerator(3);
    const at::Tensor coarse = at::rand({1, 3, 3, 8, 8}, generator, at::kFloat) * 2 - 1;
    return at::upsample_trilinear3d(coarse, {9, 24, 32}, /*align_corners=*/false);
  }

  static model::WanDitBlock& block(const model::Network& network, std::int64_t layer) {
    return *network.dit->named_modules()[fmt::format("blocks.{}", layer)]->as<model::WanDitBlock>();
  }

  /// Dense attention, with all heads global but `head`, which has `pattern`.
  model::AttentionFunction dense(std::int64_t head, const std::string& pattern) const {
    const at::Tensor mask = nn::mask_rows(nn::resolve_pattern(pattern, options_.window), grid_,
                                          at::arange(grid_.count(), at::kLong));
    return [=](const at::Tensor& q, const at::Tensor& k, const at::Tensor& v) {
      const at::Tensor logits = at::einsum("bnhd,bmhd->bhnm", {q, k}) / std::sqrt(q.size(3));
      logits[0][head].masked_fill_(~mask, -INFINITY);
      return at::einsum("bhnm,bmhd->bnhd", {logits.softmax(-1), v});
    };
  }

  const torch::NoGradGuard no_grad_;
  const std::filesystem::path folder_ = test::source_dir() + "/models/wan-mini";
  const TokenGrid grid_{3, 6, 8};
  const ScoreOptions options_{{}, 1e-8, {"intra", "window", "temporal=dy == 0 and dx == 0"}};
};

// The reference restricts one head at a time, and subtracts the residual streams. So it uses
// neither the gate nor the output projection by itself.
TEST_F(OutputScore, MatchesADenseReferenceInFloat64) {
  const auto network = model::Network::load(folder_, {c10::kCPU, at::kDouble});
  const at::Tensor latent = network.project(clip().to(at::kDouble));
  const at::Tensor exact = output_scores(network, latent, grid_, options_);
  const at::Tensor single =
      RoutingModel(folder_, {.scores = options_}).problem({clip()}, Score::output).divergence;
  ASSERT_EQ(single.sizes(), at::IntArrayRef({4, 6, 3}));
  for (const auto& [layer, head] : {HeadPlace{0, 0}, {1, 5}, {3, 2}}) {
    model::WanDitBlock& probed = block(network, layer);
    const auto stream_with = [&](const model::AttentionFunction& attend) {
      at::Tensor stream;
      probed.self_attn->attend = attend;
      probed.after_attention = [&](const at::Tensor& x, const at::Tensor&) { stream = x.clone(); };
      network.restore(latent);
      probed.self_attn->attend = nullptr;
      probed.after_attention = nullptr;
      return stream;
    };
    const at::Tensor global = stream_with(dense(head, "global"));
    for (std::int64_t p = 0; p < 3; ++p) {
      const at::Tensor change = stream_with(dense(head, options_.patterns[p])) - global;
      const auto expected = (change.square().mean(2) / global.var(2, true)).mean().item<double>();
      ASSERT_GT(expected, 0);
      EXPECT_NEAR(exact[layer][head][p].item<double>() / expected, 1, 1e-8);
      EXPECT_NEAR(single[layer][head][p].item<double>() / expected, 1, 1e-3);
    }
  }
}

TEST_F(OutputScore, IsZeroWithoutValuesOrOutputProjection) {
  const auto network = model::Network::load(folder_, {c10::kCPU, at::kFloat});
  const model::WanSelfAttention& attention = *block(network, 1).self_attn;
  attention.v->weight.chunk(6)[2].zero_();
  attention.v->bias.chunk(6)[2].zero_();
  attention.o->weight.chunk(6, 1)[4].zero_();
  const at::Tensor zero = output_scores(network, network.project(clip()), grid_, options_) == 0;
  EXPECT_TRUE((zero[1][2] & zero[1][4]).all().item<bool>());
  EXPECT_EQ(zero.sum().item<int>(), 2 * 3);
}

TEST_F(OutputScore, Bf16GivesNearlyTheMapOfFp32) {
  const auto map = [&](at::ScalarType precision) {
    const RoutingModel model(folder_, {.precision = precision, .on_base = true});
    return codes_of(assign(model.problem({clip()}, Score::output), rho_policy(0.4)));
  };
  EXPECT_LE((map(at::kFloat) != map(at::kBFloat16)).sum().item<int>(), 2);
}

TEST_F(OutputScore, ScoringAndValidatingLeaveTheModelAsItWas) {
  const RoutingModel model(folder_, {});
  const at::Tensor before = model.score(clip());
  model.score(clip(), Score::output);
  const nn::HeadPatterns intra(4, std::vector<std::string>(6, "intra"));
  EXPECT_GT(model.velocity_changes(clip(), {intra})[1].item<double>(), 0);
  EXPECT_TRUE(at::equal(model.score(clip()), before));
}

}  // namespace
}  // namespace oasis::routing
