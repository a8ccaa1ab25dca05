#include "train/memory_plan.h"

#include <gtest/gtest.h>

#include "model/oasis/oasis_model.h"
#include "train/training_plan.h"

namespace oasis::train {
namespace {

constexpr std::int64_t kGiga = 1000000000;

/// As configs/stage1.yaml has it.
TrainConfig stage_1() {
  TrainConfig config;
  config.precision = "bf16";
  config.loss.lpips = losses::LpipsNet::vgg;
  config.optimizer.ema_decay = 0.999;
  config.recompute = Recompute::off;
  return config;
}

TEST(MemoryPlan, CountsTheParametersOfThePublishedModel) {
  const auto counts = count_parameters(model::wan_1_3b_description(), TrainedParts::dit);
  EXPECT_EQ(counts.trained, 1418996800 + 784);
  EXPECT_EQ(counts.frozen, 73295603);
  const auto all = count_parameters(model::nano_description(), TrainedParts::all);
  EXPECT_EQ(all.frozen, 0);
  EXPECT_EQ(all.trained, 604539);
}

TEST(MemoryPlan, LowRankFactorsNeedFewTrainedParameters) {
  const auto about = model::wan_1_3b_description();
  TrainConfig config = stage_1();
  const std::int64_t full = plan_memory(about, config, 1).peak();
  config.lora = LoraOptions{.rank = 32, .alpha = 32, .targets = {"self_attn.q", "ffn.0"}};
  const auto counts = count_parameters(about, TrainedParts::dit, config.lora);
  EXPECT_EQ(counts.trained, 784 + 30 * 32 * ((1536 + 1536) + (1536 + 8960)));
  EXPECT_EQ(counts.largest_adapted, 1536 * 8960);
  EXPECT_LT(plan_memory(about, config, 1).peak(), full - 20 * kGiga);
}

TEST(MemoryPlan, RecomputingNeedsLess) {
  const auto about = model::wan_1_3b_description();
  TrainConfig config = stage_1();
  std::int64_t before = 1000 * kGiga;
  for (const Recompute some : {Recompute::off, Recompute::dit, Recompute::all}) {
    config.recompute = some;
    const std::int64_t peak = plan_memory(about, config, 1).peak();
    EXPECT_LT(peak, before) << to_string(some);
    before = peak;
  }
  EXPECT_LT(before, 60 * kGiga);
}

TEST(MemoryPlan, CountsDistsOnTheFramesThatItSees) {
  const auto about = model::wan_1_3b_description();
  const auto added = [&about](TrainConfig config) {
    const std::int64_t without = plan_memory(about, config, 1).peak();
    config.loss.dists = 1;
    return plan_memory(about, config, 1).peak() - without;
  };
  TrainConfig config = stage_1();
  EXPECT_GT(added(config), 8 * kGiga);
  config.loss.lpips_frames = 2;
  EXPECT_LT(added(config), 2 * kGiga);
  config = stage_1();
  config.recompute = Recompute::all;
  EXPECT_GT(added(config), 0);
  EXPECT_LT(added(config), kGiga);
}

TEST(MemoryPlan, RanksShareTheOptimizer) {
  const auto about = model::wan_1_3b_description();
  EXPECT_EQ(plan_memory(about, stage_1(), 8).optimizer,
            plan_memory(about, stage_1(), 1).optimizer / 8);
}

TEST(MemoryPlan, ChoosesTheLeastThatFits) {
  const auto about = model::wan_1_3b_description();
  const TrainConfig config = stage_1();
  TrainConfig resident = config;
  resident.recompute = Recompute::automatic;
  resident.offload = Offload::off;
  EXPECT_EQ(fastest_plan(about, resident, {141 * kGiga}).recompute, Recompute::off);
  EXPECT_EQ(fastest_plan(about, resident, {38 * kGiga}).recompute, Recompute::all);
  const std::string table = describe_cards(about, config, 1);
  EXPECT_NE(table.find("80 GB"), std::string::npos);
  EXPECT_NE(table.find("141 GB"), std::string::npos);
}

TEST(MemoryPlan, SampledLpipsNeedsLess) {
  const auto peak = [](std::int64_t frames, std::int64_t crop) {
    TrainConfig config = stage_1();
    config.loss.lpips_frames = frames;
    config.loss.lpips_crop = crop;
    return plan_memory(model::wan_1_3b_description(), config, 1).peak();
  };
  EXPECT_LT(peak(4, 0), peak(0, 0) - kGiga);
  EXPECT_LT(peak(0, 128), peak(0, 0) - kGiga);
  EXPECT_EQ(peak(99, 9999), peak(0, 0));
}

}  // namespace
}  // namespace oasis::train
