#include "train/adamw.h"

#include <gtest/gtest.h>
#include <torch/optim/adamw.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <cmath>
#include <limits>
#include <thread>
#include <torch/csrc/distributed/c10d/HashStore.hpp>

#include "oasis/core/error.h"
#include "rank_threads.h"
#include "train/parameter_groups.h"

namespace oasis::train {
namespace {

AdamW::Parameters some_parameters() {
  torch::manual_seed(11);
  return {{"a", at::randn({3, 5})}, {"b", at::randn({7})}, {"c", at::randn({2, 2, 2})}};
}

std::vector<at::Tensor> some_gradients(std::int64_t step) {
  const AdamW::Parameters shapes = some_parameters();
  torch::manual_seed(static_cast<std::uint64_t>(100 + step));
  std::vector<at::Tensor> gradients;
  for (const auto& [name, tensor] : shapes) gradients.push_back(at::randn(tensor.sizes()));
  return gradients;
}

AdamWOptions some_options() {
  AdamWOptions options;
  options.max_grad_norm = 1.0;
  options.ema_decay = 0.9;
  options.rate.base = 1e-2;
  return options;
}

AdamW optimizer_for(const AdamW::Parameters& parameters, const AdamWOptions& options,
                    std::shared_ptr<Comm> comm = std::make_shared<Comm>()) {
  return {parameters, assign_update_rules(parameters, options), options, std::move(comm)};
}

TEST(AdamW, AgreesWithTorchsOwn) {
  AdamW::Parameters ours = some_parameters();
  AdamWOptions options;
  const auto comm = std::make_shared<Comm>();
  AdamW optimizer(ours, {ours.size(), UpdateRule{.rate = 1e-2, .weight_decay = 0.1}}, options, comm);
  testing::GivenGradients given(ours, comm);
  std::vector<at::Tensor> theirs;
  for (auto& [name, tensor] : some_parameters()) theirs.push_back(tensor.requires_grad_(true));
  torch::optim::AdamW reference(theirs,
                                torch::optim::AdamWOptions(1e-2).weight_decay(0.1).eps(1e-8));
  for (std::int64_t step = 0; step < 5; ++step) {
    const auto gradients = some_gradients(step);
    for (std::size_t i = 0; i < theirs.size(); ++i) theirs[i].mutable_grad() = gradients[i].clone();
    given.step(optimizer, gradients);
    reference.step();
  }
  for (std::size_t i = 0; i < theirs.size(); ++i) {
    EXPECT_LT((theirs[i] - ours[i].second).abs().max().item<double>(), 1e-6);
  }
}

/// Returns the fraction of its start that the EMA keeps after these gradients, none of which may
/// move the weight. Each step is taken by a new optimizer that resumes from the previous one.
double ema_after(const std::vector<double>& gradients, double decay, bool is_of_0_15_0 = false) {
  const AdamW::Parameters parameters = {{"b", at::zeros({1})}};
  AdamWOptions options;
  options.ema_decay = decay;
  checkpoint::StateDict state = optimizer_for(parameters, options).shard();
  state["ema"] = at::ones({1});
  if (is_of_0_15_0) state.erase("ema_warms_up");
  for (std::int64_t step = 0; const double gradient : gradients) {
    AdamW optimizer = optimizer_for(parameters, options);
    optimizer.restore({state}, step++);
    optimizer.step(at::full({1}, gradient));
    state = optimizer.shard();
  }
  return state.at("ema").item<double>();
}

TEST(AdamW, TheEmaWarmsUpToItsDecayOverTheAppliedUpdates) {
  EXPECT_NEAR(ema_after({0}, 0.2) / (1.0 / 11), 1, 1e-5);
  EXPECT_NEAR(ema_after({0, NAN, 0, 0, 0}, 0.2) / (1.0 / 11 * 2 / 12 * 0.2 * 0.2), 1, 1e-5);
}

TEST(AdamW, TheEmaOfAnEarlierReleaseKeepsItsDecayThroughEveryResume) {
  EXPECT_NEAR(ema_after({0, 0, 0}, 0.9, /*is_of_0_15_0=*/true), 0.9 * 0.9 * 0.9, 1e-6);
}

TEST(AdamW, ANonFiniteGradientChangesNothing) {
  const AdamW::Parameters parameters = some_parameters();
  const auto comm = std::make_shared<Comm>();
  AdamW optimizer = optimizer_for(parameters, some_options(), comm);
  testing::GivenGradients given(parameters, comm);
  auto gradients = some_gradients(0);
  given.step(optimizer, gradients);
  const at::Tensor before = parameters[0].second.detach().clone();
  const at::Tensor moment = optimizer.gather("exp_avg").at("a");
  gradients[1][3] = std::numeric_limits<float>::quiet_NaN();
  EXPECT_TRUE(given.step(optimizer, gradients).skipped);
  EXPECT_TRUE(at::equal(before, parameters[0].second));
  EXPECT_TRUE(at::equal(moment, optimizer.gather("exp_avg").at("a")));
}

// Runs `steps` steps on each of `world` threads and returns rank 0's parameters and pieces.
struct TrainedRun {
  AdamW::Parameters parameters;
  std::vector<checkpoint::StateDict> pieces;
};

TrainedRun run_ranks(int world, std::int64_t from, std::int64_t to,
                     const std::vector<checkpoint::StateDict>& saved = {}) {
  const auto store = c10::make_intrusive<c10d::HashStore>();
  TrainedRun result;
  result.pieces.resize(static_cast<std::size_t>(world));
  std::mutex mutex;
  std::vector<std::vector<at::Tensor>> gradients;
  for (std::int64_t step = from; step < to; ++step) gradients.push_back(some_gradients(step));
  std::vector<AdamW::Parameters> each;
  for (int rank = 0; rank < world; ++rank) each.push_back(some_parameters());
  std::vector<std::thread> threads;
  for (int rank = 0; rank < world; ++rank) {
    threads.emplace_back([&, rank] {
      const auto index = static_cast<std::size_t>(rank);
      const auto comm = world == 1 ? std::make_shared<Comm>()
                                   : std::make_shared<Comm>(gloo_group(store, rank, world));
      AdamW optimizer = optimizer_for(each[index], some_options(), comm);
      if (!saved.empty()) optimizer.restore(saved, from);
      testing::GivenGradients given(each[index], comm);
      for (const auto& step : gradients) given.step(optimizer, step);
      EXPECT_EQ(optimizer.gather("master").empty(), rank != 0) << "only one host holds all weights";
      const std::lock_guard lock(mutex);
      for (const auto& [name, tensor] : optimizer.shard()) {
        result.pieces[index].emplace(name, tensor.clone());
      }
    });
  }
  for (auto& thread : threads) thread.join();
  result.parameters = each[0];
  for (const auto& other : each) {
    for (std::size_t i = 0; i < other.size(); ++i) {
      EXPECT_TRUE(at::equal(other[i].second, each[0][i].second)) << "ranks differ";
    }
  }
  return result;
}

TEST(AdamW, RanksGiveTheNumbersOfOneProcess) {
  const TrainedRun one = run_ranks(1, 0, 5);
  for (const int world : {2, 3, 4}) {
    const TrainedRun many = run_ranks(world, 0, 5);
    for (std::size_t i = 0; i < one.parameters.size(); ++i) {
      EXPECT_TRUE(at::allclose(one.parameters[i].second, many.parameters[i].second, 1e-6, 1e-7));
    }
  }
}

TEST(AdamW, GoesOnExactlyFromItsPieces) {
  const TrainedRun straight = run_ranks(2, 0, 6);
  const TrainedRun first = run_ranks(2, 0, 3);
  const TrainedRun second = run_ranks(2, 3, 6, first.pieces);
  const TrainedRun other_ranks = run_ranks(3, 3, 6, first.pieces);
  for (std::size_t i = 0; i < straight.parameters.size(); ++i) {
    EXPECT_TRUE(at::equal(straight.parameters[i].second, second.parameters[i].second));
    EXPECT_TRUE(
        at::allclose(straight.parameters[i].second, other_ranks.parameters[i].second, 1e-6, 1e-7));
  }
}

TEST(AdamW, RefusesAStateOfAnotherModel) {
  const TrainedRun saved = run_ranks(1, 0, 1);
  AdamW::Parameters other = {{"a", at::zeros({4})}};
  AdamWOptions options;
  AdamW optimizer = optimizer_for(other, options);
  EXPECT_THROW(optimizer.restore(saved.pieces, 1), Error);
}

TEST(RateSchedule, WarmsUpFromZeroAndStaysAtTheEnd) {
  RateSchedule schedule{1e-3, RateShape::cosine, 4, 20};
  EXPECT_EQ(schedule.at(0), 0.0);
  EXPECT_NEAR(schedule.at(2), 5e-4, 1e-12);
  EXPECT_NEAR(schedule.at(4), 1e-3, 1e-12);
  EXPECT_NEAR(schedule.at(12), 5e-4, 1e-12);
  EXPECT_NEAR(schedule.at(20), 0.0, 1e-12);
  EXPECT_NEAR(schedule.at(30), 0.0, 1e-12);
}

TEST(RateSchedule, ACosineWithAMinimumIsCosineAnnealingLR) {
  // PyTorch's recursive form, which shares no formula with ours.
  const RateSchedule schedule{1e-3, RateShape::cosine, 0, 20, 1e-4};
  const auto height = [](int k) { return 1 + std::cos(std::acos(-1.0) * k / 20); };
  double rate = 1e-3;
  for (int k = 0; k <= 20; ++k) {
    if (k > 0) rate = height(k) / height(k - 1) * (rate - 1e-4) + 1e-4;
    EXPECT_NEAR(schedule.at(k), rate, 1e-15) << k;
  }
  EXPECT_DOUBLE_EQ(schedule.at(30), 1e-4);
}

TEST(RateSchedule, OtherBaseRatesEndAtTheSameFraction) {
  const RateSchedule schedule{1e-3, RateShape::linear, 4, 20, 1e-4};
  EXPECT_DOUBLE_EQ(schedule.at(2, 0.5), 0.25);
  EXPECT_DOUBLE_EQ(schedule.at(12, 0.5), 0.275);
  EXPECT_DOUBLE_EQ(schedule.at(30, 0.5), 0.05);
  EXPECT_DOUBLE_EQ((RateSchedule{0, RateShape::linear, 0, 20}.at(10, 0.5)), 0.25);
}

TEST(RateSchedule, MilestonesCountFromStepZeroAndMayRepeat) {
  const RateSchedule schedule{1, RateShape::multistep, 4, 5, 0, {8, 2, 8}, 0.5};
  const std::vector<double> rates = {0, 0.25, 0.25, 0.375, 0.5, 0.5, 0.5, 0.5, 0.125, 0.125};
  for (std::int64_t k = 0; const double rate : rates) EXPECT_EQ(schedule.at(k++), rate);
}

}  // namespace
}  // namespace oasis::train
