#include "oasis/eval/clip_pairs.h"

#include <gmock/gmock.h>

#include <map>

#include "eval_fixture.h"
#include "oasis/core/error.h"

namespace oasis::eval {
namespace {

using testing::HasSubstr;

int flat(int, int, int, int) { return 9; }

TEST_F(EvalTest, PairsVideosAndFoldersByName) {
  write_file("out/clip2.mp4", "");
  make_clip("out/clip10", 1, 4, 4, flat);
  make_clip("gt/clip2", 1, 4, 4, flat);
  write_file("gt/clip10.mkv", "");
  write_file("gt/readme.txt", "");
  const auto pairs = pair_clips(folder_ / "out", folder_ / "gt");
  ASSERT_EQ(pairs.size(), 2U);
  EXPECT_EQ(pairs[0].name, "clip2");
  EXPECT_EQ(pairs[0].reference, folder_ / "gt" / "clip2");
  EXPECT_EQ(pairs[1].name, "clip10");
  EXPECT_EQ(pairs[1].output, folder_ / "out" / "clip10");
  EXPECT_EQ(pairs[1].reference, folder_ / "gt" / "clip10.mkv");
}

TEST_F(EvalTest, MissingPartnersAreSaidOnBothSides) {
  for (const char* name : {"out/a.mp4", "out/b.mp4", "gt/b.mp4", "gt/c.mp4"}) write_file(name, "");
  const auto pairs = pair_clips(folder_ / "out", folder_ / "gt");
  ASSERT_EQ(pairs.size(), 3U);
  EXPECT_THAT(pairs[0].problem, HasSubstr("no reference named a"));
  EXPECT_EQ(pairs[1].problem, "");
  EXPECT_THAT(pairs[2].problem, HasSubstr("no output named c"));
}

TEST_F(EvalTest, AnAppendixToTheNameIsNoObstacleWhereOnlyOneFits) {
  for (const char* name :
       {"out/clip1_x4.mp4", "out/clip10_x4.mp4", "out/clip1_b_x4.mp4", "out/0801x4.mp4",
        "out/two_a.mp4", "out/two_b.mp4", "gt/clip1.mp4", "gt/clip10.mp4", "gt/clip1_b.mp4",
        "gt/0801.mp4", "gt/two.mp4", "lq/clip10.mp4"}) {
    write_file(name, "");
  }
  std::map<std::string, std::string> references;
  for (const auto& pair : pair_clips(folder_ / "out", folder_ / "gt", folder_ / "lq")) {
    if (pair.problem.empty()) references[pair.output.filename()] = pair.reference.filename();
    EXPECT_EQ(pair.input.empty(), pair.name != "clip10");
  }
  EXPECT_EQ(references, (std::map<std::string, std::string>{{"clip1_x4.mp4", "clip1.mp4"},
                                                            {"clip10_x4.mp4", "clip10.mp4"},
                                                            {"clip1_b_x4.mp4", "clip1_b.mp4"},
                                                            {"0801x4.mp4", "0801.mp4"}}));
}

TEST_F(EvalTest, SinglePicturesAreClipsForThemselves) {
  const auto rename = [&](const char* from, const char* to) {
    std::filesystem::rename(folder_ / from, folder_ / to);
  };
  // By their names, and by their sizes.
  make_clip("named", 2, 4, 4, flat);
  rename("named/0.png", "named/baby.png");
  rename("named/1.png", "named/bird.png");
  EXPECT_EQ(pair_clips(folder_ / "named", {}).size(), 2U);
  make_clip("counted", 3, 4, 4, flat);
  make_clip("counted", 2, 6, 4, flat);
  EXPECT_EQ(pair_clips(folder_ / "counted", {}).size(), 3U);
  make_clip("one", 1, 4, 4, flat);
  rename("one/0.png", "one/bird_x4.png");
  const auto pairs = pair_clips(folder_ / "one", folder_ / "named");
  ASSERT_EQ(pairs.size(), 2U);
  EXPECT_EQ(pairs[0].reference, folder_ / "named" / "bird.png");
  EXPECT_THAT(pairs[1].problem, HasSubstr("no output named baby"));
}

TEST_F(EvalTest, ClipsArePairedAtAnyDepth) {
  for (const std::string side : {"out/", "gt/"}) {
    write_file(side + "a.mp4", "");
    write_file(side + "holiday/a.mp4", "");
    make_clip(side + "00001/0266", 2, 4, 4, flat);
    make_clip(side + "00002/0266", 2, 4, 4, flat);
  }
  write_file("out/thumbnail.jpg", "");
  std::vector<std::string> names;
  for (const auto& pair : pair_clips(folder_ / "out", folder_ / "gt")) {
    EXPECT_EQ(pair.problem, "");
    names.push_back(pair.name);
  }
  EXPECT_THAT(names, testing::ElementsAre("00001/0266", "00002/0266", "a", "holiday/a"));
}

TEST_F(EvalTest, AVideoIsPreferredToItsThumbnail) {
  const auto image = make_clip("image", 1, 4, 4, flat) / "0.png";
  for (const std::string name :
       {"flat/1_00001", "flat/2_00001", "nested/1/up", "nested/2/up", "same/1", "same/2"}) {
    write_file(name + ".mp4", "");
    std::filesystem::copy(image, folder_ / (name + ".png"));
  }
  for (const char* name : {"gt/1.mp4", "gt/2.mp4"}) write_file(name, "");
  for (const char* output : {"flat", "nested", "same"}) {
    for (const char* reference : {"gt", "same"}) {
      const auto pairs = pair_clips(folder_ / output, folder_ / reference);
      EXPECT_EQ(pairs.size(), 2U) << output << " " << reference;
      for (const ClipPair& pair : pairs) {
        EXPECT_EQ(pair.problem, "");
        EXPECT_EQ(pair.output.extension(), ".mp4");
        EXPECT_EQ(pair.reference.extension(), ".mp4");
      }
    }
  }
}

TEST_F(EvalTest, AListNamesClipsOnce) {
  write_file("a/x.mp4", "");
  write_file("list.txt", "a/x.mp4\r\n./a/x.mp4\r\n");
  const auto clips = pair_clips(folder_ / "list.txt", {});
  ASSERT_EQ(clips.size(), 1U);
  EXPECT_EQ(clips[0].name, "x");
}

TEST_F(EvalTest, TwoClipsOfOneNameAreRefused) {
  for (const char* name : {"out/a.mp4", "out/a.mkv", "gt/a.mp4"}) write_file(name, "");
  const auto pairs = pair_clips(folder_ / "out", folder_ / "gt");
  ASSERT_EQ(pairs.size(), 1U);
  EXPECT_THAT(pairs[0].problem, HasSubstr("have the same name"));
}

TEST_F(EvalTest, OneOutputAndOneReferenceNeedNoCommonName) {
  write_file("up.mp4", "");
  write_file("original.mp4", "");
  const auto pairs = pair_clips(folder_ / "up.mp4", folder_ / "original.mp4");
  ASSERT_EQ(pairs.size(), 1U);
  EXPECT_EQ(pairs[0].reference, folder_ / "original.mp4");
}

TEST_F(EvalTest, AFolderOfImagesIsOneClip) {
  make_clip("out", 3, 4, 4, flat);
  const auto clips = pair_clips(folder_ / "out", {});
  ASSERT_EQ(clips.size(), 1U);
  EXPECT_EQ(clips[0].name, "out");
}

TEST_F(EvalTest, NothingToScoreIsAnError) {
  std::filesystem::create_directory(folder_ / "empty");
  EXPECT_THROW(pair_clips(folder_ / "empty", {}), Error);
  EXPECT_THROW(pair_clips(folder_ / "nowhere", {}), Error);
}

}  // namespace
}  // namespace oasis::eval
