// A run does not train on the clips of its test sets, whether they are videos or packed samples.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "../forked_programs.h"
#include "core/files/json_file.h"
#include "data/packed_samples.h"
#include "support/error_of.h"
#include "test_set.h"
#include "train/packing/whole_clips.h"
#include "train/packing/write_packed.h"
#include "train/samples/held_out_clips.h"
#include "train/samples/training_samples.h"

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

TEST_F(HeldOutTests, TheSourcesOfAPackedSetAreLeftOutUnderAnyName) {
  make_clip("footage/walk/%d.png", "-i test/GT/b.mkv -frames:v 2");
  ASSERT_EQ(shell("cp videos/copy.mkv footage/run.mkv"), 0);
  ASSERT_EQ(write_whole_clips(folder_ / "set", load("footage"), {}), 0);
  const Settings with_set = {key("evaluation.datasets", "set")};
  const auto with = [&](const std::string& setting) { return Settings{with_set[0], setting}; };

  write_file("footage/walk/.DS_Store", "not a frame");
  EXPECT_THAT(test::error_of(ExitCode::usage, [&] { trained("footage", with_set); }),
              ::testing::HasSubstr("all clips are left out"));
  EXPECT_EQ(trained("footage", with("data.check_content=false")), (Names{"run.mkv", "walk"}));
  EXPECT_THAT(warnings_, ::testing::HasSubstr("names the training clips"));

  // A namesake with other content is no source.
  ASSERT_EQ(shell("cp -r footage/walk videos/stroll && mv videos/own.mkv videos/run.mkv"), 0);
  remove(folder_ / "videos/stroll/.DS_Store");
  EXPECT_EQ(trained("videos", with_set), Names{"run.mkv"});
  EXPECT_EQ(trained("videos", with("data.layout=photos")), Names{"run.mkv"});
  EXPECT_EQ(trained("videos", with("data.check_content=false")), Names{"run.mkv"});

  write_packed(folder_ / "packed", load("videos"), 3);
  EXPECT_EQ(trained("packed", with_set), Names{"run.mkv"});
  remove_all(folder_ / "videos");
  EXPECT_EQ(trained("packed", with_set), Names{"run.mkv"});

  write_packed(folder_ / "trial", load("footage"), 2);
  EXPECT_THAT(test::error_of(ExitCode::usage, [&] { trained("trial", with_set); }),
              ::testing::HasSubstr("or set data.check_content=false"));
  EXPECT_EQ(trained("trial", with("data.check_content=false")), (Names{"run.mkv", "walk"}));
  remove_all(folder_ / "footage");
  EXPECT_THAT(test::error_of(ExitCode::usage, [&] { trained("trial", with_set); }),
              ::testing::HasSubstr("or set data.check_content=false"));
}

/// A pack of two clips of equal size, and a copy of it as releases up to 0.16.0 wrote it.
class PackOfEqualSizes : public HeldOutTests {
 protected:
  void SetUp() override {
    make_clip("raw/a.y4m", "-i test/GT/a.mkv -frames:v 2 -pix_fmt yuv420p");
    make_clip("raw/b.y4m", "-i test/GT/a.mkv -frames:v 2 -pix_fmt yuv420p -vf negate");
    ASSERT_EQ(file_size(folder_ / "raw/a.y4m"), file_size(folder_ / "raw/b.y4m"));
    write_packed(folder_ / "packed", load("raw"), 2);
    copy(folder_ / "packed", folder_ / "older");
    auto record = read_json(folder_ / "older/samples.json");
    record.erase("hashes");
    write_file("older/samples.json", record.dump());
  }

  /// Expects that `pack` trains only on `clip`, with held/ as validation clips or as a test set's
  /// sources.
  void expect_trained(const std::string& pack, const std::string& clip, bool warns) {
    ASSERT_EQ(write_whole_clips(folder_ / "set", load("held"), {}), 0);
    for (const auto& held : {key("evaluation.datasets", "set"), key("data.validation", "held")}) {
      SCOPED_TRACE(held);
      EXPECT_EQ(trained(pack, {held}), Names{clip});
      EXPECT_EQ(warnings_.find("does not record which") != std::string::npos, warns) << warnings_;
    }
  }
};

TEST_F(PackOfEqualSizes, ARenamedClipIsHeldOutByItsHash) {
  ASSERT_EQ(shell("mkdir held && mv raw/a.y4m held/b.y4m && rm -r raw"), 0);
  expect_trained("packed", "b.y4m", /*warns=*/false);
}

TEST_F(PackOfEqualSizes, SourcesThatWereRenumberedSinceDoNotCount) {
  ASSERT_EQ(shell("mkdir held && mv raw/a.y4m held && mv raw/b.y4m raw/a.y4m"), 0);
  expect_trained("packed", "b.y4m", /*warns=*/false);
}

TEST_F(PackOfEqualSizes, AnOlderPackGoesByNameAndWarnsIfThatIsAGuess) {
  ASSERT_EQ(shell("mkdir held && mv raw/a.y4m held"), 0);
  expect_trained("older", "b.y4m", /*warns=*/false);
  remove_all(folder_ / "raw");
  expect_trained("older", "b.y4m", /*warns=*/true);
}

TEST_F(PackOfEqualSizes, AnOlderPackWarnsIfANamesakeHidesTheClip) {
  ASSERT_EQ(shell("mkdir held && mv raw/a.y4m held/b.y4m"), 0);
  trained("older", {key("data.validation", "held")});
  EXPECT_THAT(warnings_, ::testing::HasSubstr("older/a.y4m. The choice goes by file name"));
}

TEST_F(HeldOutTests, AnExcludedNameMatchesOnlyWithinTheDatasetOfAPack) {
  ASSERT_EQ(shell("mkdir -p old/clips/old && mv videos/own.mkv old/clips && "
                  "mv videos/copy.mkv old/clips/old"),
            0);
  make_clip("old/clips/old.v2/%d.png", "-i test/GT/b.mkv -frames:v 2");
  const Settings exclude = {"data.exclude=old"};
  const Names rest = {"old.v2", "own.mkv"};
  EXPECT_EQ(trained("old/clips", exclude), rest);
  write_packed(folder_ / "packed", load("old/clips"), 3);
  EXPECT_EQ(trained("packed", exclude), rest);
  EXPECT_EQ(trained("packed", {"data.exclude=clips"}).size(), 3U);
  EXPECT_THAT(warnings_, ::testing::HasSubstr("data.exclude does not leave out"));
  EXPECT_EQ(trained("packed", {"data.exclude=never_packed"}).size(), 3U);
  EXPECT_THAT(warnings_, ::testing::Not(::testing::HasSubstr("data.exclude")));

  // Releases up to 0.15.0 recorded no names.
  auto record = read_json(folder_ / "packed/samples.json");
  ASSERT_EQ(record.erase("names"), 1U);
  write_file("packed/samples.json", record.dump());
  EXPECT_EQ(trained("packed", exclude), rest);
  EXPECT_EQ(trained("packed", {"data.exclude=clips/own"}), (Names{"copy.mkv", "old.v2"}));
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
  const TrainConfig config = load("videos", scored());
  const StoredRun run(config.output);
  note_new_test_clips(load("videos/own.mkv", scored()), run, changes);
  EXPECT_EQ(changes.size(), 0U);
  note_new_test_clips(config, run, changes);
  EXPECT_EQ(changes.at(0).at("affects_weights"), true);

  EXPECT_THAT(train("--set train.steps=2 --set evaluation.datasets=test"),
              ::testing::AllOf(::testing::HasSubstr("1 clips to train on"), used_earlier));
  ASSERT_EQ(shell("mv videos moved"), 0);
  EXPECT_THAT(train("--set train.steps=3 --set data.train=moved"),
              ::testing::AllOf(::testing::HasSubstr("1 clips to train on"), used_earlier));
}

}  // namespace
}  // namespace oasis::train
