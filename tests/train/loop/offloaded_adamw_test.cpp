// The results must not depend on where the optimizer's state is stored, or on the windows in which
// it is processed.
#include <gtest/gtest.h>
#include <torch/types.h>

#include <memory>
#include <thread>
#include <torch/csrc/distributed/c10d/HashStore.hpp>
#include <vector>

#include "../rank_threads.h"
#include "oasis/core/error.h"
#include "train/adamw.h"
#include "train/parameter_groups.h"

namespace oasis::train {
namespace {

using Shards = std::vector<checkpoint::StateDict>;

/// Returns parameters of 15, 7 and 24 values. The last is channels-last, so it has no flat view.
AdamW::Parameters mixed_layouts() {
  const auto ramp = [](at::IntArrayRef sizes) {
    return at::linspace(-1, 2, c10::multiply_integers(sizes)).view(sizes).clone();
  };
  return {{"matrix", ramp({3, 5})},
          {"bias", ramp({7})},
          {"kernel", ramp({2, 3, 2, 2}).contiguous(at::MemoryFormat::ChannelsLast)}};
}

AdamWOptions options_with_everything() {
  AdamWOptions options;
  options.groups = {{"kernel", 2, 2}};
  options.weight_decay = 0.1;
  options.max_grad_norm = 1.0;
  options.ema_decay = 0.8;
  options.rate.base = 1e-2;
  return options;
}

struct PlacedRun {
  at::Tensor parameters, ema;  ///< Rank 0's values, flattened and concatenated.
  Shards shards;
};

PlacedRun run_placed(const StatePlacement& placement, int world, int from, int to,
                     const Shards& saved = {}) {
  const auto store = c10::make_intrusive<c10d::HashStore>();
  PlacedRun result;
  result.shards.resize(static_cast<std::size_t>(world));
  const auto work = [&](int rank) {
    const auto comm = world == 1 ? std::make_shared<Comm>()
                                 : std::make_shared<Comm>(gloo_group(store, rank, world));
    const AdamW::Parameters parameters = mixed_layouts();
    const AdamWOptions options = options_with_everything();
    AdamW optimizer(parameters, assign_update_rules(parameters, options), options, comm, placement);
    if (!saved.empty()) optimizer.restore(saved, from);
    const int padded = (46 + world - 1) / world * world;
    for (int step = from; step < to; ++step) {
      at::Tensor gradient = at::zeros({padded});
      gradient.narrow(0, 0, 46).copy_(at::cos(at::arange(46, at::kFloat) * (step + 1)));
      optimizer.step(gradient);
    }
    result.shards[static_cast<std::size_t>(rank)] = optimizer.shard();
    const checkpoint::StateDict ema = optimizer.gather("ema");
    if (rank != 0) return;
    std::vector<at::Tensor> values, averages;
    for (const auto& [name, tensor] : parameters) {
      values.push_back(tensor.flatten());
      averages.push_back(ema.at(name).flatten());
    }
    result.parameters = at::cat(values);
    result.ema = at::cat(averages);
  };
  std::vector<std::thread> ranks;
  ranks.reserve(result.shards.size());
  for (int rank = 0; rank < world; ++rank) ranks.emplace_back(work, rank);
  for (std::thread& rank : ranks) rank.join();
  return result;
}

void expect_same_run(const PlacedRun& found, const PlacedRun& expected) {
  EXPECT_TRUE(at::allclose(found.parameters, expected.parameters, 0, 1e-6));
  EXPECT_TRUE(at::allclose(found.ema, expected.ema, 0, 1e-6));
}

TEST(OffloadedAdamW, GivesTheWeightsOfResidentState) {
  const PlacedRun plain = run_placed({}, 1, 0, 5);
  ASSERT_GT((plain.parameters - plain.ema).abs().max().item<double>(), 1e-3);
  for (const bool offload : {false, true}) {
    for (const int window : {1, 6, 1000}) {
      for (const int world : {1, 3}) {
        SCOPED_TRACE(::testing::Message() << offload << ", " << window << ", " << world);
        expect_same_run(run_placed({offload, window}, world, 0, 5), plain);
      }
    }
  }
}

TEST(OffloadedAdamW, ResumesUnderAnotherPlacementAndWorld) {
  const PlacedRun plain = run_placed({}, 1, 0, 5);
  const StatePlacement offloaded{true, 6};
  expect_same_run(run_placed(offloaded, 1, 2, 5, run_placed({}, 3, 0, 2).shards), plain);
  expect_same_run(run_placed({}, 4, 2, 5, run_placed(offloaded, 1, 0, 2).shards), plain);
}

TEST(OffloadedAdamW, MasterWeightsStartFromUnroundedValues) {
  const at::Tensor exact = at::linspace(0.1, 0.9, 11);
  const AdamW::Parameters parameters = {{"given", exact.to(at::kBFloat16)},
                                        {"other", exact.to(at::kBFloat16)}};
  const auto alone = std::make_shared<Comm>();
  const std::vector<UpdateRule> rules(parameters.size());
  const AdamW optimizer(parameters, rules, options_with_everything(), alone, {true, 4},
                        {{"given", exact}});
  for (const char* what : {"master", "ema"}) {
    EXPECT_TRUE(at::equal(optimizer.gather(what).at("given"), exact));
    EXPECT_TRUE(at::equal(optimizer.gather(what).at("other"), parameters[1].second.to(at::kFloat)));
  }
  const checkpoint::StateDict misshapen = {{"given", at::zeros({12})}};
  EXPECT_THROW(AdamW(parameters, rules, AdamWOptions(), alone, StatePlacement(), misshapen), Error);
}

}  // namespace
}  // namespace oasis::train
