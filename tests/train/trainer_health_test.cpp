#include <gtest/gtest.h>

#include <limits>
#include <string>

#include "file_size_limit.h"
#include "oasis/core/error.h"
#include "tiny_training.h"
#include "train/run/disk_space.h"
#include "train/trainer.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;
using Steps = std::vector<std::int64_t>;

/// Waves, but some samples in a row are not finite, and neither are their gradients.
class BrokenWaves : public testing::WavesSource {
 public:
  BrokenWaves(std::uint64_t first, std::uint64_t end) : first_(first), end_(end) {}
  data::TrainingSample sample(std::uint64_t uid) const override {
    data::TrainingSample sample = WavesSource::sample(uid);
    if (uid >= first_ && uid < end_) sample.hq.fill_(std::numeric_limits<float>::quiet_NaN());
    return sample;
  }

 private:
  std::uint64_t first_, end_;
};

class TrainerHealth : public ::testing::Test {
 protected:
  void SetUp() override {
    model::initialise_model_folder(scratch_ / "start", testing::smallest_model(), 3);
  }

  /// One sample a step: sample n is that of step n + 1.
  TrainConfig config(std::int64_t steps) const {
    TrainConfig config;
    config.output = scratch_ / "run";
    config.start = scratch_ / "start";
    config.head_map = "all_global";
    config.parts = TrainedParts::all;
    config.steps = steps;
    config.save_every = 1;
    config.keep_last = 100;
    config.stop_after_skipped = 3;
    config.global_batch = 1;
    config.data.threads = 1;
    config.loss.latent = 0;
    config.loss.warp = 0;
    config.optimizer.rate.base = 1e-3;
    return config;
  }
  TrainingResult train(const TrainConfig& config, std::uint64_t broken, std::uint64_t end,
                       bool resume = false) {
    Trainer trainer(config, std::make_shared<BrokenWaves>(broken, end), c10::Device(c10::kCPU),
                    std::make_shared<Comm>(), {});
    if (resume) trainer.resume();
    return trainer.run();
  }
  Steps checkpoints() const { return CheckpointFolder(scratch_ / "run").steps(); }

  testing::Scratch scratch_;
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
    EXPECT_NE(text.find("lower optimizer.rate (now 0.001)"), std::string::npos) << text;
  }
  EXPECT_EQ(checkpoints(), (Steps{1, 2, 3, 4})) << "three finite steps followed step 4, not step 5";
  EXPECT_FALSE(fs::exists(scratch_ / "run/model"));
  EXPECT_EQ(train(config(9), 0, 0, true).step, 9);
}

TEST_F(TrainerHealth, ARunWhoseLastStepsAreSkippedFinishesIfItsStateIsGood) {
  EXPECT_EQ(train(config(5), 4, 6).step, 5);
  EXPECT_EQ(checkpoints(), (Steps{1, 2, 3, 4, 5}));
  EXPECT_TRUE(fs::exists(scratch_ / "run/model/model.yaml"));
}

TEST_F(TrainerHealth, ButNotIfNoFiniteGradientFollows) {
  EXPECT_THROW(train(config(5), 4, 100), Error);
  EXPECT_FALSE(fs::exists(scratch_ / "run/model"));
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
  EXPECT_TRUE(fs::exists(scratch_ / "run/model/model.yaml"));
}

TEST(DiskRoom, IsOnlySpokenOfWhereItIsShort) {
  const DiskNeed need{10'000'000'000, 4, 5'000'000'000};
  EXPECT_EQ(describe_shortage("run", need, 0, 45'000'000'000), "");
  EXPECT_EQ(describe_shortage("run", need, 30'000'000'000, 15'000'000'000), "");
  const std::string line = describe_shortage("run", need, 0, 33'000'000'000);
  EXPECT_NE(line.find("will need 45 GB"), std::string::npos) << line;
  EXPECT_NE(line.find("12 GB more than is available"), std::string::npos) << line;
}

}  // namespace
}  // namespace oasis::train
