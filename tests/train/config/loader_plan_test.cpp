#include "train/loader_plan.h"

#include <gmock/gmock.h>

#include <fstream>
#include <thread>
#include <torch/csrc/distributed/c10d/HashStore.hpp>

#include "../rank_threads.h"
#include "core/threads.h"
#include "model/oasis/initialise_model.h"
#include "support/paths.h"
#include "support/temporary_folder.h"
#include "train/training_plan.h"

namespace oasis::train {
namespace {

constexpr std::int64_t kMegabyte = 1'000'000;

TrainConfig with_loader_keys(std::vector<std::string> keys, const char* file = "stage1") {
  keys.emplace_back("data.train=" + test::source_dir() + "/samples/train");
  return load_train_config(file, keys, ConfigUse::data);
}

/// Returns the threads and the prefetch.
std::pair<int, int> sized_loader(TrainConfig config, std::int64_t cpus, std::int64_t megabytes) {
  size_loader(config, cpus, megabytes * kMegabyte);
  return {config.data.threads, config.data.ahead};
}

TEST(LoaderPlan, AutoTakesTheCpusAndWhatFitsInRam) {
  const TrainConfig config = with_loader_keys({});
  EXPECT_EQ(loader_thread_bytes(config) / (10 * kMegabyte), 34);
  EXPECT_EQ(sized_loader(config, 10, 100'000), std::pair(10, 20));
  EXPECT_EQ(sized_loader(config, 128, 100'000), std::pair(128, 256));
  EXPECT_EQ(sized_loader(config, 128, 2'000), std::pair(4, 8));
  EXPECT_EQ(sized_loader(config, 0, -5), std::pair(1, 2));
}

TEST(LoaderPlan, StatedNumbersStay) {
  EXPECT_EQ(sized_loader(with_loader_keys({"data.ahead=6"}), 10, 100'000), std::pair(6, 6));
  EXPECT_EQ(sized_loader(with_loader_keys({"data.threads=20"}), 2, 1), std::pair(20, 40));
  const test::TemporaryFolder folder;
  const std::string file = folder.path() / "plain.yaml";
  std::ofstream(file) << "output: run\nstart: oasis-mini\nhead_map: start\ndegradation: light\n"
                         "loss: {lpips: off, warp: off, flow: off}\n";
  EXPECT_EQ(sized_loader(with_loader_keys({}, file.c_str()), 64, 100'000), std::pair(2, 4));
  EXPECT_EQ(sized_loader(with_loader_keys({"data.threads=auto"}, file.c_str()), 5, 100'000),
            std::pair(5, 10));
}

TEST(LoaderPlan, AutoWorkersTakeTheCpusButNoMoreThanArePrefetched) {
  const auto workers = [](const std::vector<std::string>& keys) {
    return count_workers(with_loader_keys(keys), /*cpus=*/12, /*ram=*/std::int64_t{1} << 40);
  };
  EXPECT_EQ(workers({}), 0);
  EXPECT_EQ(workers({"data.workers=20"}), 20);
  EXPECT_EQ(workers({"data.workers=auto", "data.threads=1"}), 12);
  EXPECT_EQ(workers({"data.workers=auto", "data.ahead=5"}), 5);
}

TEST(LoaderPlan, TheCpuRecipesFollowTheMachine) {
  for (const char* recipe : {"finetune", "mini-stage1", "mini-stage2", "mini-adapt",
                             "mini-autoencoder", "mini-pretrain", "mini-decoder"}) {
    const TrainConfig config = with_loader_keys({}, recipe);
    EXPECT_EQ(sized_loader(config, 1, 100'000).first, 1) << recipe;
    EXPECT_EQ(sized_loader(config, 8, 100'000).first, 8) << recipe;
    EXPECT_LE(sized_loader(config, 256, 100'000).first, 16) << recipe;
    EXPECT_EQ(sized_loader(config, 256, 1).first, 1) << recipe;
  }
}

TEST(LoaderPlan, OnlyLargeFramesCostThreads) {
  TrainConfig config = with_loader_keys({}, "finetune");
  for (const auto& [pixels, threads] :
       {std::pair(1920 * 1080, 8), {3840 * 2160, 5}, {4032 * 3024, 3}, {12000 * 9000, 1}}) {
    config.data.largest_frame = pixels;
    EXPECT_EQ(sized_loader(config, 8, 1'500).first, threads) << pixels;
  }
  config = with_loader_keys({});
  config.data.largest_frame = 1920L * 1080;
  EXPECT_EQ(sized_loader(config, 128, 2'000), std::pair(4, 8));
}

TEST(LoaderPlan, TheMemoryPlanCountsTheThreadsButNeverRefusesForThem) {
  TrainConfig config = with_loader_keys({"precision=bf16", "data.ahead=16", "data.threads=1"});
  TrainingRoom machine{22'000 * kMegabyte, 64'000 * kMegabyte};
  const auto plan = [&] { return fastest_plan(model::wan_1_3b_description(), config, machine); };
  const std::int64_t with_one = plan().host;
  config.data.threads = 11;
  EXPECT_EQ((plan().host - with_one) / (100 * kMegabyte), 34);
  machine.host = with_one;
  EXPECT_TRUE(plan().offload && plan().fits(machine));
  config.data.packed = true;
  EXPECT_LT(plan().host - with_one, 300 * kMegabyte);
}

TEST(LoaderPlan, RanksWithTheSameCpusDivideThem) {
  const auto store = c10::make_intrusive<c10d::HashStore>();
  const auto as_rank = [&store](int rank) {
    Comm comm(gloo_group(store, rank, 2));
    const MachineShare share = share_of_machine(comm);
    EXPECT_EQ(share.ranks, 2);
    EXPECT_EQ(share.cpus, cpu_count() / 2);
  };
  const std::jthread other(as_rank, 1);
  as_rank(0);
}

TEST(LoaderWatch, WarnsOnceAndEarlyWithTheThreadsThatItNeeds) {
  const DataConfig data = with_loader_keys({"data.threads=8"}).data;
  LoaderWatch watch;
  std::vector<std::string> warnings(50);
  for (std::string& warning : warnings) warning = watch.add(4, 1, data);
  EXPECT_THAT(warnings[3], ::testing::HasSubstr("25% of the time for data: it needs about 11 "));
  EXPECT_EQ(std::ranges::count(warnings, ""), 49);
}

TEST(LoaderPlan, RepeatsCountInMemoryAndInTheUntimedSteps) {
  const TrainConfig config = with_loader_keys({"data.repeats=4", "data.ahead=16"});  // batch 8
  EXPECT_EQ(prefetch_bytes(config, 16, 2) / sample_bytes(config.data), 16 * 4 + 4 * 3);
  EXPECT_EQ(untimed_steps(config, 2), 10 + 16);
  EXPECT_EQ(sized_loader(with_loader_keys({"data.repeats=4"}), 128, 4'000), std::pair(3, 6));
}

TEST(LoaderWatch, NamesUpToFourRepeatsWhereTheyCanHelp) {
  const auto warning = [](bool can_repeat, double waited) {
    LoaderWatch watch(can_repeat);
    std::string text;
    for (int step = 0; step < 9; ++step) text += watch.add(10, waited, {});
    return text;
  };
  EXPECT_THAT(warning(true, 3), ::testing::ContainsRegex("data.threads.*repeats=2.*untested"));
  EXPECT_THAT(warning(true, 9), ::testing::HasSubstr("repeats=4"));
  EXPECT_THAT(warning(false, 9), ::testing::EndsWith("data.ahead"));
}

TEST(LoaderWatch, NamesTheWorkersOfAPythonDataset) {
  DataConfig data;
  data.reads_items = true;
  LoaderWatch watch;
  std::string text;
  for (int step = 0; step < 9; ++step) text += watch.add(10, 3, data);
  EXPECT_THAT(text, ::testing::ContainsRegex("30% of the time.*Raise data.workers .now 0"));
}

TEST(LoaderWatch, StartUpDoesNotCount) {
  LoaderWatch watch;
  EXPECT_EQ(watch.add(100, 99, {}), "");
  for (int step = 0; step < 50; ++step) EXPECT_EQ(watch.add(4, 0.1, {}), "");
}

}  // namespace
}  // namespace oasis::train
