// Tests a pattern registered only in this file end to end: scores, assignment, head map and model.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <torch/csrc/autograd/autograd.h>
#include <torch/types.h>
#include <torch/utils.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "checkpoint/safetensors.h"
#include "model/oasis/flop_count.h"
#include "model/oasis/oasis_model.h"
#include "model/user_code.h"
#include "oasis/nn/attention_pattern.h"
#include "routing/router.h"
#include "routing/routing_model.h"
#ifdef OASIS_WITH_MEDIA
#include "routing/media/route.h"
#include "support/folder_test.h"
#endif

namespace oasis::routing {
namespace {

/// Attends only to each query's best key.
class BestKeyPattern final : public nn::AttentionPattern {
 public:
  at::Tensor mask(const nn::TokenCoordinates& /*query*/, const nn::TokenCoordinates& /*key*/,
                  const TokenGrid& /*grid*/) const override {
    return at::scalar_tensor(true, at::kBool);
  }
  at::Tensor attend(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
                    const TokenGrid& /*grid*/) const override {
    return v.gather(1, at::einsum("bqhd,bkhd->bqhk", {q, k}).argmax(-1, true).expand_as(v));
  }
  double pairs(const TokenGrid& grid) const override { return static_cast<double>(grid.count()); }
};

class CustomPattern : public test::FolderTest {
 protected:
  static void SetUpTestSuite() {
    nn::register_pattern("best_key",
                         [](const auto&) { return std::make_unique<BestKeyPattern>(); });
    nn::register_pattern("temporal", [](const auto& query, const auto& key, const auto& /*grid*/) {
      return (query.row == key.row) & (query.col == key.col);
    });
    nn::register_pattern("masked_window", [](const auto& query, const auto& key, const auto& grid) {
      return nn::find_pattern("window").mask(query, key, grid);
    });
  }

  void SetUp() override {
    std::filesystem::remove(folder_);  // `make_model` creates it
    torch::manual_seed(9);
  }

  /// Creates a model with two layers of two heads, whose attention affects the output.
  void make_model() const {
    auto about = model::nano_description();
    about.dit.layers = about.dit.num_heads = 2;
    about.head_map.reset();
    model::initialise_model_folder(folder_, about, 7);
    auto tensors = checkpoint::load_safetensors(folder_ / "dit.safetensors");
    for (auto& [name, tensor] : tensors) tensor = tensor.clone();
    tensors.at("head.head.weight").normal_(0, 0.1);  // These weights are zero in a new model.
    checkpoint::write_safetensors(folder_ / "dit.safetensors", tensors);
    model::write_model_description(folder_, about);
  }
};

TEST_F(CustomPattern, TheWindowAsAMaskScoresLikeTheBuiltIn) {
  // The first grid is scored in two blocks of queries. In the second, the window covers every key.
  for (const TokenGrid& grid : {TokenGrid{4, 14, 15}, TokenGrid{2, 2, 3}}) {
    const auto q = 3 * torch::randn({2, grid.count(), 2, 8}), k = torch::randn_like(q);
    const auto sums =
        score_sums(q, k, grid, {.window = {}, .patterns = {"masked_window", "window", "intra"}});
    EXPECT_TRUE(at::allclose(sums.select(-1, 0), sums.select(-1, 1), 1e-12, 0));
    EXPECT_TRUE(at::equal(sums.narrow(-1, 1, 2).flip(-1), score_sums(q, k, grid, {})));
  }
}

TEST_F(CustomPattern, ScoresDoNotDependOnTheOtherCandidates) {
  const TokenGrid grid{3, 4, 5};
  const auto q = torch::randn({1, grid.count(), 2, 8}), k = torch::randn_like(q);
  const std::vector<std::string> names = {"intra", "temporal", "window:5x1x1", "window:1x3x3"};
  const auto all = score_sums(q, k, grid, {.window = {}, .patterns = names}).unbind(-1);
  for (std::size_t i = 0; i < names.size(); ++i) {
    const auto alone = score_sums(q, k, grid, {.window = {}, .patterns = {names[i]}});
    EXPECT_TRUE(at::allclose(alone.squeeze(-1), all[i], 1e-12, 0)) << names[i];
  }
  EXPECT_TRUE(at::allclose(all[1], all[2], 1e-12, 0));  // Both patterns select the same keys.
}

TEST_F(CustomPattern, IsGivenToTheHeadThatAttendsThatWay) {
  const TokenGrid grid{4, 2, 4};
  const auto token = torch::arange(grid.count());
  const auto matching = [](const at::Tensor& key) { return 8.0 * at::one_hot(key, 8); };
  // Heads that attend to their own frame, to everything, and to their own position.
  const auto x =
      at::stack({matching(token.floor_divide(8)), at::zeros({32, 8}), matching(token.remainder(8))},
                1)
          .unsqueeze(0);
  const ScoreOptions options{.window = {}, .patterns = {"intra", "temporal"}};
  const auto scores = score_sums(x, x, grid, options) / grid.count();
  const auto cost = pattern_costs(options, {grid});
  EXPECT_THAT(cost, testing::ElementsAre(0.25, 0.125));
  for (const auto& policy : {rho_policy(0.3), budget_policy(0.5)}) {
    const Router router{Score::forward_floor, policy, options.patterns, cost};
    EXPECT_THAT(router.assign(scores)[0], testing::ElementsAre("intra", "global", "temporal"));
  }
}

TEST_F(CustomPattern, OnlyOneThatTheProgramRegistersTiesStoredWorkToTheProgram) {
  make_model();
  const auto hash_with = [&](const std::string& pattern) {
    nn::HeadMap map = nn::all_global(2, 2);
    map.layers[1][1] = pattern;
    write_head_map(folder_ / "head_map.yaml", map);
    return model::user_code_hash({model::ModelFolder(folder_)});
  };
  EXPECT_EQ(hash_with("window:1x3x3"), "");
  EXPECT_EQ(hash_with("still=dy == 0"), "");
  EXPECT_EQ(hash_with("temporal").size(), 16U);
}

TEST_F(CustomPattern, IsScoredAssignedSavedLoadedAndTrained) {
  make_model();
  const auto lq = torch::rand({1, 3, 9, 16, 24}) * 2 - 1;
  const TokenGrid grid{3, 4, 6};
  const ScoreOptions options{.window = {}, .patterns = {"temporal", "intra"}};
  const auto scores = RoutingModel(folder_, {.scores = options}).score(lq);
  const Router router{Score::forward_floor, budget_policy(0.2), options.patterns,
                      pattern_costs(options, {grid})};
  nn::HeadMap map;
  map.layers = router.assign(scores);
  ASSERT_EQ(count_heads(map, "temporal"), 2);  // each costs 1/24 of a global head
  ASSERT_EQ(count_heads(map, "intra"), 2);     // each costs 1/3 of a global head
  write_head_map(folder_ / "head_map.yaml", map);

  auto network = model::Network::load(folder_, {}, model::WeightsChoice::raw);
  const nn::HeadPatterns loaded = network.about.head_map.value().layers;
  ASSERT_EQ(loaded, map.layers);
  EXPECT_EQ(model::stage_macs(network.about, {3, 8, 12}).dit.self_attention,
            static_cast<double>(network.about.dit.head_dim() * 2 * 2 * 72 * (3 + 24)));

  // `step` returns the DiT's predicted velocity and the gradients of all weights.
  const auto latent = network.project(lq).detach();
  const auto parameters = network.dit->parameters();
  for (const auto& parameter : parameters) parameter.requires_grad_();
  const auto step = [&](const nn::HeadPatterns& heads) {
    network.dit->set_head_patterns(heads, {});
    const auto velocity = network.dit->forward(latent, network.about.timestep, network.prompt);
    auto all = torch::autograd::grad({velocity.square().mean()}, parameters, {}, std::nullopt,
                                     false, /*allow_unused=*/true);
    std::erase_if(all, [](const at::Tensor& gradient) { return !gradient.defined(); });
    all.push_back(velocity.detach());
    return all;
  };
  const auto with_temporal_as = [&](const char* name) {
    auto heads = loaded;
    for (auto& row : heads) std::ranges::replace(row, std::string("temporal"), name);
    return step(heads);
  };
  // This window selects the same keys as "temporal", but runs on a different kernel.
  const auto expected = with_temporal_as("window:5x1x1");
  EXPECT_FALSE(at::allclose(with_temporal_as("global").back(), expected.back(), 1e-4, 1e-5));
  for (const bool checkpointing : {false, true}) {
    network.dit->set_recompute(checkpointing);
    const auto found = step(loaded);
    ASSERT_EQ(found.size(), expected.size());
    for (std::size_t i = 0; i < found.size(); ++i) {
      const double tolerance = 1e-4 * expected[i].abs().max().item<double>() + 1e-9;
      EXPECT_TRUE(at::allclose(found[i], expected[i], 0, tolerance)) << i;
    }
  }

  const torch::NoGradGuard no_grad;
  EXPECT_TRUE(at::allclose(model::OasisModel::load(folder_, {})->restore(latent),
                           latent - network.about.sigma * expected.back(), 1e-4, 1e-5));
}

#ifdef OASIS_WITH_MEDIA
TEST_F(CustomPattern, IsRoutedOnVideosByAUsersPolicy) {
  make_model();
  std::filesystem::create_directories(folder_ / "clip");
  for (int t = 0; t < 5; ++t) {
    std::ofstream file(folder_ / "clip" / (std::to_string(t) + ".ppm"), std::ios::binary);
    file << "P6\n96 64\n255\n";
    for (int i = 0; i < 96 * 64 * 3; ++i) file.put(static_cast<char>(i * (t + 1) % 251));
  }
  std::ofstream(folder_ / "list.txt") << "clip\n";
  RouteOptions options;
  options.model = folder_;
  options.videos = folder_ / "list.txt";
  options.out = folder_ / "out";
  options.device = "cpu";
  options.clip.frames = 5;
  options.patterns = {"temporal"};
  options.policy = [](const AssignmentProblem& problem) {
    EXPECT_THAT(problem.cost, testing::ElementsAre(1.0 / 24));
    return nn::HeadPatterns{{"global", "temporal"}, {"temporal", "temporal"}};
  };
  EXPECT_DOUBLE_EQ(route(options).flops_fraction.value(), (1 + 3.0 / 24) / 4);
  EXPECT_EQ(count_heads(nn::read_head_map(options.out / "head_map.yaml", 2, 2), "temporal"), 3);
  std::string summary;
  std::getline(std::ifstream(options.out / "summary.txt"), summary);
  EXPECT_EQ(summary, "1 of 4 heads stay global; 3 temporal");
  EXPECT_EQ(route(options).from_earlier_run, 1);
}

TEST_F(CustomPattern, OneThatDependsOnContentNeedsTheOutputScore) {
  make_model();
  make_clip("a.mkv", "-f lavfi -i testsrc=s=96x64 -frames:v 5 -c:v ffv1");
  RouteOptions options;
  options.model = folder_;
  options.videos = folder_ / "a.mkv";
  options.out = folder_ / "out";
  options.device = "cpu";
  options.clip.frames = 5;
  options.patterns = {"best_key", "temporal", "window", "column=dx == 0"};
  const RoutingModel model(folder_, {.scores = {.window = {}, .patterns = options.patterns}});
  // The second score reuses the statistics of the first.
  for (const Score score : {Score::forward_floor, Score::leaked_mass, Score::output}) {
    options.score = score;
    testing::internal::CaptureStderr();
    EXPECT_DOUBLE_EQ(route(options).computed_pairs.at(0), 1.0 / 48);
    model.problem({at::rand({1, 3, 5, 16, 16})}, score);
    std::istringstream lines(testing::internal::GetCapturedStderr());
    int warnings = 0;
    for (std::string line; std::getline(lines, line);) {
      if (!line.ends_with("--score output")) continue;
      EXPECT_THAT(line, testing::StartsWith("warning: attention pattern 'best_key'"));
      ++warnings;
    }
    EXPECT_EQ(warnings, score == Score::output ? 0 : 2);
  }
}
#endif

}  // namespace
}  // namespace oasis::routing
