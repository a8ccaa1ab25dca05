#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "../tiny_training.h"
#include "data/packed_samples.h"
#include "data/sharpen.h"
#include "oasis/core/error.h"
#include "support/error_of.h"
#include "support/files.h"
#include "train/packing/write_packed.h"
#include "train/samples/training_samples.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

/// Packs crops of other packed samples, so that the tests need no videos.
class WritePacked : public ::testing::Test {
 protected:
  void SetUp() override {
    data::PackedWriter writer(scratch_ / "source", 8);
    const testing::WavesSource waves;
    for (std::uint64_t n = 0; n < 3; ++n) writer.add(waves.sample(n), n);
    writer.finish();
    config_.output = scratch_ / "output";
    config_.data.train = scratch_ / "source";
    config_.data.frames = 1;
    config_.data.width = config_.data.height = 16;
    config_.degradation = "bicubic";
  }
  void pack(std::int64_t count) const { write_packed(scratch_ / "packed", config_, count); }
  std::string usage_error_of_packing(std::int64_t count) const {
    return test::error_of(ExitCode::usage, [&] { pack(count); });
  }
  std::size_t samples() const {
    const data::PackedOptions crop{1, 16, 16, false, false, 0};
    return data::PackedSource(scratch_ / "packed", crop).epoch_size();
  }
  std::map<std::string, std::string> files() const {
    std::map<std::string, std::string> files;
    for (const auto& entry : fs::directory_iterator(scratch_ / "packed")) {
      files[entry.path().filename().string()] = test::read_file(entry.path());
    }
    return files;
  }

  testing::Scratch scratch_;
  TrainConfig config_;
};

TEST_F(WritePacked, MoreSamplesAreAddedAsIfPackedAtOnce) {
  pack(70);
  EXPECT_EQ(samples(), 70U);
  pack(130);
  EXPECT_EQ(samples(), 130U);
  const auto in_two = files();
  pack(50);
  EXPECT_TRUE(in_two == files()) << "fewer are there already";
  fs::remove_all(scratch_ / "packed");
  pack(130);
  EXPECT_TRUE(in_two == files());
}

TEST_F(WritePacked, ADeletedShardIsRestoredAndLaterOnesKeepTheirSamples) {
  pack(100);
  const auto before = files();
  fs::remove(scratch_ / "packed/samples-000000.safetensors");
  pack(70);
  EXPECT_TRUE(before == files());
}

TEST_F(WritePacked, OtherSettingsAreRefusedByName) {
  pack(3);
  const auto before = files();
  config_.seed = 7;
  config_.degradation = "stage2";
  config_.data.width = 32;
  for (const std::int64_t count : {3, 5}) {
    const std::string text = usage_error_of_packing(count);
    for (const char* part :
         {"seed 0, now 7", "degradation bicubic, now stage2", "data.width 16, now 32"}) {
      EXPECT_NE(text.find(part), std::string::npos) << text;
    }
    EXPECT_EQ(text.find("data.height"), std::string::npos) << text;
  }
  EXPECT_TRUE(before == files());
}

TEST_F(WritePacked, ATeachersPicturesTakeThePlaceOfHq) {
  Teacher teacher{"the inverse", false, [](const at::Tensor& lq) {
                    return -at::upsample_nearest2d(lq, {64, 64});
                  }};
  config_.data.width = config_.data.height = 64;
  config_.teacher = "inverse";
  config_.teacher_frames = 5;
  write_packed(scratch_ / "packed", config_, 2, teacher);
  const data::PackedSource source(scratch_ / "packed", {5, 64, 64, false, false, 0, "inverse"});
  const data::TrainingSample sample = source.sample(1);
  EXPECT_TRUE(sample.hq.allclose(-at::upsample_nearest2d(sample.lq, {64, 64}), 0, 1e-6));
  TrainConfig learning = config_;
  learning.data.train = scratch_ / "packed";
  const at::Tensor learnt = make_source(learning)->sample(1).hq;
  learning.sharpen.emplace();
  EXPECT_FALSE(learnt.allclose(data::sharpen(learnt, {})));
  EXPECT_TRUE(make_source(learning)->sample(1).hq.equal(learnt)) << "that is for HQ frames";

  teacher.identity = "another";
  EXPECT_THROW(write_packed(scratch_ / "packed", config_, 3, teacher), Error);
  config_.teacher.clear();
  config_.data.frames = 5;
  EXPECT_NE(usage_error_of_packing(3).find("teacher the inverse, now none"), std::string::npos)
      << usage_error_of_packing(3);
}

TEST_F(WritePacked, SharpeningIsLeftToTraining) {
  config_.sharpen.emplace();
  pack(1);
  config_.data.train = scratch_ / "packed";
  config_.data.flip = false;
  const at::Tensor stored = data::PackedSource(config_.data.train, {1, 16, 16, false}).sample(0).hq;
  EXPECT_TRUE(make_source(config_)->sample(0).hq.equal(data::sharpen(stored, {})));
  config_.sharpen.reset();
  EXPECT_TRUE(make_source(config_)->sample(0).hq.equal(stored));
  EXPECT_FALSE(stored.allclose(data::sharpen(stored, {})));
}

TEST_F(WritePacked, AFolderThatDoesNotKnowItsSettingsTrainsButTakesNoMore) {
  pack(3);
  fs::remove(scratch_ / "packed" / "samples.json");  // Earlier releases did not write this file.
  EXPECT_EQ(samples(), 3U);
  EXPECT_EQ(usage_error_of_packing(3), "") << "nothing has to be added";
  EXPECT_NE(usage_error_of_packing(4).find("another folder"), std::string::npos);
  EXPECT_EQ(samples(), 3U);
}

}  // namespace
}  // namespace oasis::train
