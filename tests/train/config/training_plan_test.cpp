#include "train/training_plan.h"

#include <gtest/gtest.h>
#include <torch/types.h>

#include <string>

#include "../tiny_training.h"
#include "model/oasis/oasis_model.h"
#include "train/run/missing_files.h"

namespace oasis::train {
namespace {

constexpr std::int64_t kBillion = 1'000'000'000;

TrainConfig papers_recipe() {
  TrainConfig config;
  config.precision = "bf16";
  config.loss.lpips = losses::LpipsNet::vgg;
  config.optimizer.ema_decay = 0.999;
  return config;
}

TrainingRoom machine_with(std::int64_t vram_gb, std::int64_t host_gb = 60, int gpus = 1) {
  const std::int64_t total = vram_gb * kBillion;
  return {TrainingRoom::usable_vram(total - kBillion / 2, total), host_gb * kBillion, gpus, gpus};
}

TrainingPlan plan_at_full_size(const TrainConfig& config, const TrainingRoom& budget) {
  return fastest_plan(model::wan_1_3b_description(), config, budget);
}

TEST(TrainingPlan, SavesOnlyAsMuchAsTheGpuNeeds) {
  const TrainingPlan small = plan_at_full_size(papers_recipe(), machine_with(24));
  EXPECT_TRUE(small.fits(machine_with(24)));
  EXPECT_TRUE(small.offload);
  EXPECT_GT(small.host, 22 * kBillion);
  EXPECT_LT(small.host, 28 * kBillion);
  const TrainingPlan large = plan_at_full_size(papers_recipe(), machine_with(141));
  EXPECT_FALSE(large.offload);
  EXPECT_EQ(large.recompute, Recompute::off);
  EXPECT_FALSE(plan_at_full_size(papers_recipe(), machine_with(48, 60, 8)).offload);
}

TEST(TrainingPlan, LoraOnWan14bFitsOneGpuAndAnOrdinaryHost) {
  model::ModelDescription about = model::wan_1_3b_description();
  about.dit.dim = 5120;
  about.dit.ffn_dim = 13824;
  about.dit.layers = about.dit.num_heads = 40;
  about.head_map.reset();
  TrainConfig config = papers_recipe();
  config.lora = LoraOptions();
  for (const std::int64_t vram : {48, 80}) {
    const TrainingPlan plan = fastest_plan(about, config, machine_with(vram, 16));
    EXPECT_TRUE(plan.fits(machine_with(vram, 16))) << vram;
    EXPECT_LT(plan.host - plan.loader, 8 * kBillion) << vram;
  }
  config.recompute = Recompute::all;
  config.offload = Offload::off;
  EXPECT_LT(fastest_plan(about, config, machine_with(80)).vram, 50 * kBillion);
}

TEST(TrainingPlan, KeepsWhatTheConfigurationFixes) {
  TrainConfig config = papers_recipe();
  config.offload = Offload::on;
  config.recompute = Recompute::dit;
  const TrainingPlan plan = plan_at_full_size(config, machine_with(141));
  EXPECT_TRUE(plan.offload);
  EXPECT_EQ(plan.recompute, Recompute::dit);
}

TEST(TrainingPlan, NamesSettingsThatFit) {
  const auto advice = [](const TrainConfig& config, const TrainingRoom& budget) {
    EXPECT_FALSE(plan_at_full_size(config, budget).fits(budget));
    return settings_that_fit(model::wan_1_3b_description(), config, budget);
  };
  TrainConfig config = papers_recipe();
  EXPECT_TRUE(advice(config, machine_with(16)).starts_with("--set lora.rank=32"));
  EXPECT_EQ(advice(config, machine_with(24, 14)), "--set lora.rank=32") << "too little host RAM";
  EXPECT_TRUE(advice(config, machine_with(24, 23)).starts_with("--set optimizer.ema=off, or "));
  EXPECT_NE(advice(config, machine_with(10)).find("lora.rank=32 --set data.frames="),
            std::string::npos)
      << "no single setting is enough";
  EXPECT_EQ(advice(config, machine_with(4)), "");
  config.offload = Offload::off;
  EXPECT_TRUE(advice(config, machine_with(24)).starts_with("--set train.offload=auto"));
}

TEST(TrainingPlan, OffloadsAnotherModelThatWouldCrowdTheGpu) {
  const AdamW::Parameters trained = {{"w", at::empty({kBillion}, at::TensorOptions(at::kMeta))}};
  const auto plan_on = [&](const TrainingRoom& budget) {
    return fastest_plan(trained, papers_recipe(), budget);
  };
  EXPECT_FALSE(plan_on(machine_with(80)).offload);
  EXPECT_TRUE(plan_on(machine_with(24)).offload);
  EXPECT_FALSE(plan_on(machine_with(24, 8)).offload) << "the host has no room for it";
  EXPECT_FALSE(plan_on(machine_with(4)).fits(machine_with(4)));
}

TEST(TrainingPlan, CountsSharedRamOnce) {
  const auto spark = [](std::int64_t gigabytes) {
    TrainingRoom room = machine_with(gigabytes, gigabytes);
    room.shared = true;
    return room;
  };
  const TrainingPlan plan = plan_at_full_size(papers_recipe(), spark(128));
  EXPECT_TRUE(plan.fits(spark(128)));
  EXPECT_FALSE(plan.offload);
  EXPECT_TRUE(plan_at_full_size(papers_recipe(), machine_with(32, 32)).fits(machine_with(32, 32)));
  EXPECT_FALSE(plan_at_full_size(papers_recipe(), spark(32)).fits(spark(32)));
}

TEST(TrainingPlan, IsConfiguredFromTheCommandLine) {
  const testing::Scratch scratch;
  const std::string here = (scratch / "").string();
  const TrainConfig config = read_train_keys(
      "nano-stage1", {"data.train=" + here, "start=" + here, "lora.rank=8", "train.offload=on"},
      {});
  EXPECT_EQ(config.lora.value_or(LoraOptions()).rank, 8);
  EXPECT_EQ(config.offload, Offload::on);
}

}  // namespace
}  // namespace oasis::train
