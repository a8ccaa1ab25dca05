// A run does not train on the clips of its test sets, whether they are videos or packed samples.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "../forked_programs.h"
#include "data/packed_samples.h"
#include "support/error_of.h"
#include "test_set.h"
#include "train/media/held_out_clips.h"
#include "train/media/training_samples.h"

namespace oasis::train {
namespace {

class HeldOutTests : public testing::ForkingTest {
 protected:
  using Settings = std::vector<std::string>;
  using Names = std::set<std::string>;

  HeldOutTests() {
    testing::make_test_set(folder_ / "test");
    make_clip("videos/own.mkv", "-f lavfi -i smptebars=size=64x64 -frames:v 6 -c:v ffv1");
    copy_file(folder_ / "test/GT/a.mkv", folder_ / "videos/copy.mkv");
    write_file("c.yaml",
               "output: run\nprecision: fp32\ndegradation: bicubic\nbatch: {global: 2}\n"
               "data: {train: videos, frames: 1, width: 64, height: 64, threads: 1}\n"
               "network: {channels: 4, layers: 1}\ntrain: {steps: 1}\n"
               "loss: {lpips: off, warp: off}\noptimizer: {ema: off}\n");
  }

  std::string key(const std::string& name, const std::string& path) const {
    return name + "=" + (folder_ / path).string();
  }
  Settings scored() const { return {key("evaluation.datasets", "test")}; }
  TrainConfig load(const std::string& data, Settings settings = {}) const {
    settings.insert(settings.end(), {key("output", "run"), key("data.train", data)});
    return load_train_config(folder_ / "c.yaml", settings, ConfigUse::data);
  }

  /// Returns the clips from which one epoch is cut, and keeps the warnings.
  Names trained(const std::string& data, const Settings& settings) {
    warnings_.clear();
    const auto source =
        make_source(load(data, settings), [this](const std::string& text) { warnings_ += text; });
    Names names;
    for (std::size_t uid = 0; uid < source->epoch_size(); ++uid) {
      names.insert(data::clip_of_origin(source->sample(uid).origin));
    }
    return names;
  }

  std::string warnings_;
};

TEST_F(HeldOutTests, CopiesAndSetsBelowTheTrainingFolderAreLeftOut) {
  EXPECT_EQ(trained("videos", {}), (Names{"copy.mkv", "own.mkv"}));
  EXPECT_EQ(trained("videos", scored()), Names{"own.mkv"});
  EXPECT_THAT(warnings_, ::testing::HasSubstr("1 clip left out of training, since evaluation"));

  // A set without ground truth is held out too.
  ASSERT_EQ(shell("mkdir videos/real && mv test/GT videos/real/LQ"), 0);
  EXPECT_EQ(trained("videos", {key("evaluation.datasets", "videos/real")}), Names{"own.mkv"});
}

TEST_F(HeldOutTests, FramesOfATestClipAreLeftOutAsPhotosToo) {
  make_clip("frames/GT/a/%d.png", "-i test/GT/a.mkv -frames:v 2");
  make_clip("frames/LQ/a/%d.png", "-i test/LQ/a.mkv -frames:v 2");
  ASSERT_EQ(shell("cp -r frames/GT/a videos/"), 0);
  EXPECT_EQ(trained("videos", {key("evaluation.datasets", "frames"), "data.layout=photos"}),
            (Names{"copy.mkv", "own.mkv"}));
}

TEST_F(HeldOutTests, OnlyATrialOnTheTestFilesThemselvesTrainsOnThem) {
  EXPECT_EQ(trained("test/GT", scored()), (Names{"a.mkv", "b.mkv"}));
  EXPECT_THAT(warnings_, ::testing::HasSubstr("evaluation.datasets names the training clips"));
  EXPECT_THAT(test::error_of(ExitCode::usage, [&] { trained("videos/copy.mkv", scored()); }),
              ::testing::HasSubstr("all clips are left out"));
}

TEST_F(HeldOutTests, PackedSamplesOfHeldOutAndExcludedClipsAreSkipped) {
  write_packed(folder_ / "clean", load("videos", scored()), 4);
  EXPECT_EQ(trained("clean", {}), Names{"own.mkv"});

  write_packed(folder_ / "packed", load("videos"), 4);
  remove_all(folder_ / "videos");
  EXPECT_EQ(trained("packed", {}), (Names{"copy.mkv", "own.mkv"}));
  EXPECT_EQ(trained("packed", scored()), Names{"own.mkv"});
  EXPECT_EQ(trained("packed", {key("data.validation", "test")}), Names{"own.mkv"});
  EXPECT_EQ(trained("packed", {"data.exclude=own"}), Names{"copy.mkv"});

  write_packed(folder_ / "trial", load("test/GT"), 2);
  EXPECT_EQ(trained("trial", scored()), (Names{"a.mkv", "b.mkv"}));
  EXPECT_THAT(warnings_, ::testing::HasSubstr("names the training clips"));
}

TEST_F(HeldOutTests, PackedClipsOfOneNameAreRefusedOnlyIfOneIsHeldOut) {
  ASSERT_EQ(shell("mkdir videos/more && mv videos/own.mkv videos/more/copy.mkv"), 0);
  write_packed(folder_ / "packed", load("videos"), 2);
  EXPECT_THAT(test::error_of(ExitCode::usage, [&] { trained("packed", scored()); }),
              ::testing::HasSubstr("cannot be told from those of"));
  EXPECT_EQ(trained("packed", {key("data.validation", "test/GT/b.mkv")}), Names{"copy.mkv"});
}

TEST_F(HeldOutTests, AResumedRunLeavesThemOutForGoodAndSaysThatEarlierStepsUsedThem) {
  const auto train = [this](const std::string& options) {
    EXPECT_EQ(shell_forked("oasis-train --config c.yaml --device cpu --resume " + options), 0)
        << said();
    return said();
  };
  const auto used_earlier = ::testing::HasSubstr("left out only after step 1, which affects");
  EXPECT_THAT(train(""), ::testing::HasSubstr("2 clips to train on"));

  auto changes = nlohmann::json::array();
  note_new_test_clips(load("videos/own.mkv", scored()), changes);
  EXPECT_EQ(changes.size(), 0U);
  note_new_test_clips(load("videos", scored()), changes);
  EXPECT_EQ(changes.at(0).at("affects_weights"), true);

  EXPECT_THAT(train("--set train.steps=2 --set evaluation.datasets=test"),
              ::testing::AllOf(::testing::HasSubstr("1 clips to train on"), used_earlier));
  ASSERT_EQ(shell("mv videos moved"), 0);
  EXPECT_THAT(train("--set train.steps=3 --set data.train=moved"),
              ::testing::AllOf(::testing::HasSubstr("1 clips to train on"), used_earlier));
}

}  // namespace
}  // namespace oasis::train
