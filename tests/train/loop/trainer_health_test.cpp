#include <gmock/gmock.h>

#include <limits>
#include <sstream>
#include <string>

#include "../file_size_limit.h"
#include "../small_run.h"
#include "oasis/core/error.h"
#include "support/error_of.h"
#include "support/folder_test.h"
#include "train/loop/training_loop.h"
#include "train/run/disk_space.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;
using Steps = std::vector<std::int64_t>;

/// A `WavesSource` whose samples in [first, end) are NaN, so that their gradients are too.
class BrokenWaves : public testing::WavesSource {
 public:
  BrokenWaves(std::uint64_t first, std::uint64_t end)
      : WavesSource(testing::kSmallSide), first_(first), end_(end) {}
  data::TrainingSample sample(std::uint64_t uid) const override {
    data::TrainingSample sample = WavesSource::sample(uid);
    if (uid >= first_ && uid < end_) sample.hq.fill_(std::numeric_limits<float>::quiet_NaN());
    return sample;
  }

 private:
  std::uint64_t first_, end_;
};

class TrainerHealth : public test::FolderTest {
 protected:
  void SetUp() override {
    model::initialise_model_folder(folder_ / "start", testing::smallest_model(), 3);
  }

  /// Each step uses one sample: step n + 1 uses sample n.
  TrainConfig config(std::int64_t steps) const {
    TrainConfig config = testing::small_run(folder_, "run", steps);
    config.parts = TrainedParts::all;
    config.save_every = 1;
    config.keep_last = 100;
    config.stop_after_skipped = 3;
    config.optimizer.rate.base = 1e-3;
    return config;
  }
  TrainingResult train(const TrainConfig& config, std::uint64_t broken, std::uint64_t end,
                       bool resume = false) {
    Trainer trainer = testing::cpu_trainer(config, std::make_shared<BrokenWaves>(broken, end));
    if (resume) trainer.resume();
    return trainer.run();
  }
  Steps checkpoints() const { return CheckpointFolder(folder_ / "run").steps(); }
};

TEST_F(TrainerHealth, NothingIsSavedWhileStepsAreSkipped) {
  const TrainingResult end = train(config(6), 2, 4);
  EXPECT_EQ(end.skipped, 2);
  EXPECT_EQ(checkpoints(), (Steps{1, 2, 5, 6}));
}

TEST_F(TrainerHealth, WhatIsDueWaitsForAFiniteStep) {
  TrainConfig run = config(8);
  run.save_every = 4;
  train(run, 3, 5);
  EXPECT_EQ(checkpoints(), (Steps{6, 8}));
}

TEST_F(TrainerHealth, ADivergedRunLeavesWhatHasProvedGoodAndSaysWhatToChange) {
  try {
    train(config(100), 7, 100);
    FAIL() << "it has not ended";
  } catch (const Error& error) {
    const std::string text = error.what();
    EXPECT_NE(text.find("step 4"), std::string::npos) << text;
    EXPECT_NE(text.find("lower optimizer.lr (now 0.001)"), std::string::npos) << text;
  }
  EXPECT_EQ(checkpoints(), (Steps{1, 2, 3, 4})) << "three finite steps followed step 4, not step 5";
  EXPECT_FALSE(fs::exists(folder_ / "run/model"));
  EXPECT_THAT(test::error_of([&] { train(config(9), 4, 100, true); }),
              ::testing::HasSubstr("the last good checkpoint, step 4"));
  EXPECT_EQ(train(config(9), 0, 0, true).step, 9);
}

TEST_F(TrainerHealth, AResumedRunKeepsItsBestGain) {
  const auto best_gain_at = [this](std::int64_t steps) {
    TrainConfig run = config(steps);
    run.save_every = steps;
    train(run, 0, 0, true);
    return CheckpointFolder(run.output).load_newest().value_or(TrainingState()).best_gain;
  };
  const double best = best_gain_at(RunHealth::kWindow);
  EXPECT_GT(best, -100);
  EXPECT_EQ(best_gain_at(RunHealth::kWindow + 1), best);
}

TEST_F(TrainerHealth, ARunWhoseLastStepsAreSkippedFinishesIfItsStateIsGood) {
  EXPECT_EQ(train(config(5), 4, 6).step, 5);
  EXPECT_EQ(checkpoints(), (Steps{1, 2, 3, 4, 5}));
  EXPECT_TRUE(fs::exists(folder_ / "run/model/model.yaml"));
}

TEST_F(TrainerHealth, ButNotIfNoFiniteGradientFollows) {
  EXPECT_THROW(train(config(5), 4, 100), Error);
  EXPECT_FALSE(fs::exists(folder_ / "run/model"));
}

TEST_F(TrainerHealth, AFinishedModelThatCannotBeWrittenIsWrittenByTheNextStart) {
  {
    const testing::FileSizeLimit full(20000);
    ::testing::internal::CaptureStderr();
    EXPECT_THROW(train(config(2), 0, 0), Error);
    ::testing::internal::GetCapturedStderr();
  }
  EXPECT_TRUE(checkpoints().empty());
  EXPECT_EQ(train(config(2), 0, 0, true).step, 2);
  EXPECT_TRUE(fs::exists(folder_ / "run/model/model.yaml"));
}

TEST_F(TrainerHealth, OnlyTheComputePrecisionTurnsTf32Off) {
  ASSERT_EQ(model::read_model_description(folder_ / "start").precision, "fp32");
  for (const std::string precision : {"bf16", "fp32"}) {
    at::globalContext().setAllowTF32CuDNN(true);
    TrainConfig run = config(1);
    run.output = folder_ / precision;
    run.precision = precision;
    run.validate_every = 1;
    const auto validation = [](TrainableModel&, std::int64_t) { return ValidationResult{30, {}}; };
    testing::cpu_trainer(run, testing::small_waves(), validation).run();
    ASSERT_TRUE(fs::exists(run.output / "best/model.yaml"));
    EXPECT_EQ(at::globalContext().allowTF32CuDNN(), precision == "bf16");
  }
}

TEST_F(TrainerHealth, TheDiskSpaceThatARunAnnouncesIsWhatItTakes) {
  TrainConfig run = config(2);
  run.optimizer.ema_decay = 0.5;
  ::testing::internal::CaptureStderr();
  train(run, 0, 0);
  const std::string log = ::testing::internal::GetCapturedStderr();
  const std::string lead = "disk: the run will need about ";
  ASSERT_NE(log.find(lead), std::string::npos) << log;
  std::istringstream line(log.substr(log.find(lead) + lead.size()));
  double announced = 0, taken = 0;
  std::string unit;
  line >> announced >> unit;
  for (const char* folder : {"checkpoints", "model"}) {
    for (const auto& item : fs::recursive_directory_iterator(run.output / folder)) {
      if (item.is_regular_file()) taken += static_cast<double>(item.file_size());
    }
  }
  EXPECT_NEAR(announced * (unit == "MB" ? 1e6 : 1e3) / taken, 1, 0.2) << log;
}

TEST(DiskRoom, IsOnlyWarnedOfWhereItIsShort) {
  const DiskNeed need{22'700'000'000, 4, 12'400'000'000};
  EXPECT_EQ(describe_shortage("run", need, 0, 103'200'000'000), "");
  EXPECT_EQ(describe_shortage("run", need, 88'200'000'000, 15'000'000'000), "");
  const std::string line = describe_shortage("run", need, 0, 103'000'000'000);
  EXPECT_NE(line.find("will need 103.2 GB (4 checkpoints of 22.7 GB"), std::string::npos) << line;
  EXPECT_NE(line.find("200 MB more than is available"), std::string::npos) << line;
}

}  // namespace
}  // namespace oasis::train
