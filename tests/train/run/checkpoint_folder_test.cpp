#include "train/run/checkpoint_folder.h"

#include <gtest/gtest.h>

#include <cmath>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "../file_size_limit.h"
#include "../tiny_training.h"
#include "oasis/core/error.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;
using Steps = std::vector<std::int64_t>;

class CheckpointFolderTest : public ::testing::Test {
 protected:
  static TrainingState state(std::int64_t step, double weight = 1.0) {
    TrainingState state;
    state.step = step;
    state.shards = {
        {{"master", at::full({1000}, weight)}, {"updates", at::tensor(step, at::kLong)}}};
    return state;
  }
  bool save(std::int64_t step, std::int64_t keep_last = 2, std::int64_t hold = 1000) {
    return folder_.save(state(step), {keep_last, hold}, alone_);
  }
  fs::path shard(std::int64_t step) const {
    return scratch_ / ("checkpoints/step-0000000" + std::to_string(step)) /
           "optimizer-0-of-1.safetensors";
  }

  testing::Scratch scratch_;
  CheckpointFolder folder_{scratch_ / ""};
  Comm alone_;
};

TEST_F(CheckpointFolderTest, OneThatHasProvedGoodIsNeverDeletedForLaterOnes) {
  for (std::int64_t step = 1; step <= 3; ++step) save(step);
  EXPECT_EQ(folder_.steps(), (Steps{2, 3}));
  folder_.prove(2);
  for (std::int64_t step = 4; step <= 8; ++step) save(step);
  EXPECT_EQ(folder_.steps(), (Steps{2, 3, 7, 8})) << "3 may be the next to prove good";
  folder_.prove(3);
  save(9);
  EXPECT_EQ(folder_.steps(), (Steps{3, 7, 8, 9}));
}

TEST_F(CheckpointFolderTest, WhileNoneHasProvedGoodOneIsHeld) {
  for (std::int64_t step = 1; step <= 8; ++step) save(step, 1, 3);
  EXPECT_EQ(folder_.steps(), (Steps{3, 8}));
}

TEST_F(CheckpointFolderTest, ADivergedRunGoesBackToTheOneThatHasProvedGood) {
  for (std::int64_t step = 1; step <= 5; ++step) save(step, 9);
  folder_.prove(1);
  folder_.prove(3);
  EXPECT_EQ(folder_.retreat(5, 9), 3);
  EXPECT_EQ(folder_.steps(), (Steps{1, 2, 3}));
  EXPECT_EQ(folder_.load_newest()->step, 3);
  EXPECT_EQ(folder_.retreat(3, 3), 3) << "however often, and however soon, a later run diverges";
  // Saving a step again removes its `.diverged` checkpoint.
  save(4, 9);
  EXPECT_FALSE(fs::exists(scratch_ / "checkpoints/step-00000004.diverged"));
  EXPECT_TRUE(fs::exists(scratch_ / "checkpoints/step-00000005.diverged"));
}

TEST_F(CheckpointFolderTest, WithoutProofEachDivergedRunGoesFurtherBack) {
  for (std::int64_t step = 4; step <= 8; ++step) save(step, 9);
  EXPECT_EQ(folder_.retreat(6, 9), 6) << "where the run had gone on";
  EXPECT_EQ(folder_.retreat(6, 9), 5);
  EXPECT_EQ(folder_.retreat(5, 5), 4) << "no finite gradient followed step 5";
  EXPECT_EQ(folder_.retreat(4, 6), 4) << "the oldest stays as long as it gives finite gradients";
  EXPECT_EQ(folder_.retreat(4, 4), 0);
  EXPECT_FALSE(folder_.load_newest());
}

TEST_F(CheckpointFolderTest, ADamagedOneIsPassedOverAndSaid) {
  const auto damage = [&](std::int64_t step, int kind) {
    if (kind == 0) fs::resize_file(shard(step), 1000);
    if (kind == 1) fs::remove(shard(step));
    if (kind == 2) fs::resize_file(shard(step).parent_path() / "state.json", 20);
    if (kind != 3) return;
    std::fstream file(shard(step), std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(2000);  // Overwrite some of the stored ones with zeros.
    file.write(std::string(64, '\0').data(), 64);
  };
  for (int kind = 0; kind < 4; ++kind) {
    save(4, 9);
    save(6, 9);
    damage(6, kind);
    ::testing::internal::CaptureStderr();
    EXPECT_EQ(folder_.load_newest()->step, 4) << "damage of kind " << kind;
    EXPECT_NE(::testing::internal::GetCapturedStderr().find("step 6 is damaged"),
              std::string::npos);
    EXPECT_EQ(folder_.steps(), Steps{4}) << "it no longer counts as one of those to keep";
  }
  damage(4, 0);
  EXPECT_THROW(folder_.load_newest(), Error) << "rather than begin anew";
  EXPECT_EQ(folder_.steps(), Steps{4});
}

TEST_F(CheckpointFolderTest, WeightsThatAreNotFiniteAreNoState) {
  save(4);
  folder_.save(state(6, std::nan("")), {2}, alone_);
  EXPECT_EQ(folder_.load_newest()->step, 4);
}

TEST_F(CheckpointFolderTest, AReleasedVersionsCheckpointIsTaken) {
  const fs::path folder = shard(7).parent_path();
  fs::create_directories(folder);
  checkpoint::write_safetensors(shard(7), state(7).shards.front());
  // This is the state of a run whose validation score was not a number.
  std::ofstream(folder / "state.json")
      << R"({"format": 1, "program": "0.1.0", "step": 7, "skipped": 0, "best_score": null,)"
      << R"( "seconds": 1.5, "shards": 1, "config": "output: run"})";
  const auto state = folder_.load_newest();
  ASSERT_TRUE(state);
  EXPECT_EQ(state->step, 7);
  EXPECT_LT(state->best_score, -1e8);
}

TEST_F(CheckpointFolderTest, AFullDiskLeavesTheEarlierOnes) {
  ASSERT_TRUE(save(1, 1));
  {
    const testing::FileSizeLimit full(2000);
    ::testing::internal::CaptureStderr();
    EXPECT_FALSE(save(2, 1));
    const std::string said = ::testing::internal::GetCapturedStderr();
    EXPECT_NE(said.find("step 2 could not be saved"), std::string::npos) << said;
  }
  EXPECT_EQ(folder_.load_newest()->step, 1);
  EXPECT_EQ(std::distance(fs::directory_iterator(scratch_ / "checkpoints"), {}), 1);
  ASSERT_TRUE(save(3, 1));
  EXPECT_EQ(folder_.steps(), Steps{3});
}

}  // namespace
}  // namespace oasis::train
