#ifdef OASIS_WITH_MEDIA
#include "data/media/dataset.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <set>

#include "data/media/name_marks.h"
#include "support/error_of.h"
#include "support/folder_test.h"
#include "support/paths.h"

namespace oasis::data {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Lines = std::vector<std::string>;

/// Tests dataset discovery. It depends only on file names, so the files are empty.
class Datasets : public test::FolderTest {
 protected:
  void files(const Lines& names) const {
    for (const std::string& name : names) write_file(name);
  }
  void frames(const Lines& folders) const {
    for (const std::string& name : folders) files({name + "/im1.png", name + "/im2.png"});
  }

  /// Returns "HQ" or "HQ < LQ" for each clip, with "/" after a folder, and "!PATH" for each
  /// problem.
  Lines read(const std::string& path, const DatasetOptions& options = {}) const {
    const auto name = [this](const FoundClip& clip) {
      return clip.path.lexically_relative(folder_).string() +
             (clip.kind == FoundClip::Kind::frames ? "/" : "");
    };
    const Dataset dataset = find_dataset(folder_ / path, options);
    Lines lines;
    for (const DatasetClip& clip : dataset.clips) {
      lines.push_back(name(clip.hq) + (clip.lq ? " < " + name(*clip.lq) : ""));
    }
    for (const auto& problem : dataset.problems) {
      lines.push_back("!" + problem.path.lexically_relative(folder_).string());
    }
    return lines;
  }
};

TEST_F(Datasets, FramesAreFoundAtAnyDepthBesideVideosAndPhotos) {
  frames({"s/000", "s/00001/0266"});
  files({"s/a.mp4", "s/cats/tom.jpg", "s/cats/felix.jpg", "s/one/1.png", "s/notes.md", "s/.b.mp4"});
  EXPECT_THAT(read("s"), ElementsAre("s/000/", "s/00001/0266/", "s/a.mp4", "s/cats/felix.jpg",
                                     "s/cats/tom.jpg", "s/one/1.png"));
  EXPECT_EQ(find_dataset(folder_ / "s").summary,
            "1 video, 2 folders of frames, 3 photos (ignored: 1 hidden, 1 other file)");
}

TEST_F(Datasets, NumberedPhotosAreToldFromFramesByTheirContent) {
  const std::string clip = "-i " + test::source_dir() + "/samples/sample.mp4";
  make_clip("s/frames/%04d.png", clip + " -vf scale=96:64 -frames:v 4");
  int number = 0;
  for (const char* view : {"null", "negate", "vflip,hue=h=120", "hflip,negate"}) {
    make_clip(fmt::format("s/photos/{:04}.png", ++number),
              fmt::format("{} -vf scale=96:64,{} -frames:v 1", clip, view));
    make_clip(fmt::format("s/sizes/{:04}.png", number),
              fmt::format("{} -vf scale={}:64 -frames:v 1", clip, 90 + number));
  }
  EXPECT_EQ(find_dataset(folder_ / "s").summary, "1 folder of frames, 8 photos");
  EXPECT_EQ(find_dataset(folder_ / "s", {.layout = Layout::frames}).summary, "3 folders of frames");
  EXPECT_EQ(find_dataset(folder_ / "s", {.layout = Layout::photos}).summary, "12 photos");
}

TEST_F(Datasets, ListsAndMetaInfoFilesSelectClips) {
  frames({"v/sequences/00001/0001", "v/sequences/00001/0002", "v/sequences/00002/0001"});
  write_file("v/sep_trainlist.txt", "00001/0001\r\n00002/0001\r\n");
  write_file("meta_info.txt", "00001/0001 7 (256,448,3)\n00002/0001 7 (256,448,3)\n");
  const Lines listed = {"v/sequences/00001/0001/", "v/sequences/00002/0001/"};
  EXPECT_EQ(read("v/sep_trainlist.txt"), listed);
  EXPECT_EQ(read("meta_info.txt"), listed);
  EXPECT_EQ(read("v/sequences", {.list = folder_ / "meta_info.txt"}), listed);
  EXPECT_EQ(find_dataset(folder_ / "meta_info.txt").clips.at(1).hq.name, "00002/0001");

  files({"p/gt/a 1.png", "p/small/b.png"});
  write_file("p/photos.txt", "gt/a 1.png (480,480,3)\n");
  EXPECT_THAT(read("p/photos.txt"), ElementsAre("p/gt/a 1.png"));
  write_file("p/pairs.txt", "gt/a 1.png, small/b.png\n");
  EXPECT_THAT(read("p/pairs.txt"), ElementsAre("p/gt/a 1.png < p/small/b.png"));
}

TEST_F(Datasets, AListFindsTheLqHalfAndRefusesToGuessBetweenSets) {
  frames({"train_sharp/000", "train_sharp/001", "train_sharp_bicubic/X4/000", "val_sharp/000",
          "train_sharp_bicubic/X4/001", "val_sharp_bicubic/X4/000"});
  write_file("both.txt", "000 100 (720,1280,3)\n001 100 (720,1280,3)\n");
  EXPECT_THAT(read("both.txt"), ElementsAre("train_sharp/000/ < train_sharp_bicubic/X4/000/",
                                            "train_sharp/001/ < train_sharp_bicubic/X4/001/"));
  write_file("first.txt", "000\n");
  EXPECT_THAT(test::error_of([&] { read("first.txt"); }), HasSubstr("data.train_list"));
}

TEST_F(Datasets, PairsAreFoundInTheUsualLayouts) {
  files({"a/hq/x.mkv", "a/lq/seed0/x.mkv", "a/lq/seed1/x.mkv"});
  EXPECT_THAT(read("a"),
              ElementsAre("a/hq/x.mkv < a/lq/seed0/x.mkv", "a/hq/x.mkv < a/lq/seed1/x.mkv"));
  frames({"b/GT/000", "b/LQ/000"});
  files({"b/GT-Video/000.mkv", "b/LQ-Video/000.mkv"});
  EXPECT_THAT(read("b"), ElementsAre("b/GT/000/ < b/LQ/000/"));
  files({"c/DIV2K_HR/0801.png", "c/DIV2K_LR_bicubic/X2/0801x2.png",
         "c/DIV2K_LR_bicubic/X4/0801x4.png"});
  EXPECT_THAT(read("c"), ElementsAre("c/DIV2K_HR/0801.png < c/DIV2K_LR_bicubic/X4/0801x4.png"));
  EXPECT_THAT(read("c", {.scale = 2}), ElementsAre(HasSubstr("< c/DIV2K_LR_bicubic/X2/0801x2")));
  files({"d/img_1_SRF_4_HR.png", "d/img_1_SRF_4_LR.png"});
  EXPECT_THAT(read("d"), ElementsAre("d/img_1_SRF_4_HR.png < d/img_1_SRF_4_LR.png"));
  frames({"e/scene/gt", "e/scene/lq"});
  EXPECT_THAT(read("e"), ElementsAre("e/scene/gt/ < e/scene/lq/"));
}

TEST_F(Datasets, TwoPathsPairWhateverTheirNames) {
  files({"big/a.mp4", "big/b.mp4", "big/small/a_x4.mp4", "big/small/c.mp4"});
  EXPECT_THAT(read("big", {.lq = folder_ / "big/small"}),
              ElementsAre("big/a.mp4 < big/small/a_x4.mp4", "!big/b.mp4", "!big/small/c.mp4"));
  EXPECT_THAT(read("big/b.mp4", {.lq = folder_ / "big/small/c.mp4"}),
              ElementsAre("big/b.mp4 < big/small/c.mp4"));
}

TEST_F(Datasets, AnLqClipIsNeverATarget) {
  files({"s/hq/a.mp4", "s/hq/b.mp4", "s/lq/a.mp4", "s/lq/c.mp4", "s/more/d.mp4"});
  EXPECT_THAT(read("s"),
              ElementsAre("s/hq/a.mp4 < s/lq/a.mp4", "s/more/d.mp4", "!s/hq/b.mp4", "!s/lq/c.mp4"));
  EXPECT_THAT(read("s", {.layout = Layout::pairs}), ::testing::Contains("!s/more/d.mp4"));
  EXPECT_EQ(read("s", {.layout = Layout::files}).size(), 5U);
  EXPECT_THAT(test::error_of([&] { read("s/more", {.layout = Layout::pairs}); }),
              HasSubstr("no HQ and LQ clip have matching names"));
}

TEST_F(Datasets, OrdinaryWordsMakeNoPairs) {
  const Lines names = {"s/blur/a.mp4", "s/input.mp4", "s/movie_HQ.mp4", "s/other_LQ.mp4",
                       "s/sharp/b.mp4"};
  files(names);
  EXPECT_EQ(read("s"), names);
}

TEST_F(Datasets, IdenticalNamesPairBeforeAnythingIsAMark) {
  int number = 0;
  for (const Lines& names :
       {Lines{"box1", "box2", "box4"}, Lines{"x1", "x4"}, Lines{"a_2x", "a_4x"}, Lines{"a", "a_sr"},
        Lines{"lr_cam", "rear_cam"}, Lines{"mild/a", "wild/a"}, Lines{"fox1/a", "fox4/a"},
        Lines{"blur/a", "sharp/a"}}) {
    for (const std::string lq : {"LQ", "LR_bicubic/X4"}) {
      const std::string set = std::to_string(++number);
      Lines pairs;
      for (const std::string& name : names) {
        files({fmt::format("{}/GT/{}.mp4", set, name), fmt::format("{}/{}/{}.mp4", set, lq, name)});
        pairs.push_back(fmt::format("{0}/GT/{1}.mp4 < {0}/{2}/{1}.mp4", set, name, lq));
      }
      EXPECT_EQ(read(set), pairs);
      EXPECT_EQ(read(set + "/GT", {.lq = folder_ / set / lq}), pairs);
    }
  }
  frames({"scenes/mild/gt", "scenes/mild/lq", "scenes/wild/gt", "scenes/wild/lq"});
  EXPECT_THAT(read("scenes"), ElementsAre("scenes/mild/gt/ < scenes/mild/lq/",
                                          "scenes/wild/gt/ < scenes/wild/lq/"));
}

TEST_F(Datasets, AWordOfAnHqNameIsNoScale) {
  files({"s/HR/box1.mp4", "s/HR/box2.mp4", "s/HR/box3.mp4", "s/LR/box1x4.mp4", "s/LR/box2_lr.mp4",
         "s/LR/box5.mp4"});
  EXPECT_THAT(read("s"),
              ElementsAre("s/HR/box1.mp4 < s/LR/box1x4.mp4", "s/HR/box2.mp4 < s/LR/box2_lr.mp4",
                          "!s/HR/box3.mp4", "!s/LR/box5.mp4"));
  EXPECT_TRUE(match_names({"box1"}, {"box2"}).empty());
}

TEST_F(Datasets, ListsMayUseTabsAndNameTheirBadLines) {
  frames({"big/000", "big/100", "small/000", "small/100"});
  write_file("list.txt", "# HQ and LQ\nbig/000\tsmall/000\n\nbig/100\t2\t(72, 96, 3)\nbig/7\n");
  EXPECT_THAT(read("list.txt"), ElementsAre("big/000/ < small/000/", "big/100/", "big/7"));
  EXPECT_THAT(find_dataset(folder_ / "list.txt").warnings,
              ElementsAre(HasSubstr("list.txt, line 5: ")));
}

TEST_F(Datasets, ALineWithTwoFoldersPairsTheirClips) {
  files({"p/big/cat.png", "p/big/dog.png", "p/small/X2/catx2.png", "p/small/X4/catx4.png",
         "q/big/cat.png", "q/big/owl.png", "q/small/cat.png", "q/small/owl.png", "v/big/a.mp4",
         "v/small/a.mp4"});
  frames({"f/big", "f/small", "r/big/000", "r/small/000"});
  std::string list;
  for (const char* set : {"f", "p", "q", "r", "v"})
    list += fmt::format("{0}/big, {0}/small\n", set);
  write_file("list.txt", list);
  EXPECT_THAT(read("list.txt", {.exclude = {"q/big/owl"}}),
              ElementsAre("f/big/ < f/small/", "p/big/cat.png < p/small/X4/catx4.png",
                          "q/big/cat.png < q/small/cat.png", "r/big/000/ < r/small/000/",
                          "v/big/a.mp4 < v/small/a.mp4", "!p/big/dog.png"));
  EXPECT_THAT(read("list.txt", {.layout = Layout::photos}),
              ::testing::Contains("f/big/im2.png < f/small/im2.png"));
  EXPECT_THAT(read("list.txt", {.layout = Layout::frames}),
              ::testing::Contains("q/big/ < q/small/"));
}

TEST_F(Datasets, ARepeatedLineWeightsItsDataset) {
  files({"a/HR/x.mp4", "a/LR/x.mp4", "b/big/y.mp4", "b/small/y.mp4", "c/z.mp4"});
  write_file("list.txt", "a\na\nb/big, b/small\nb/big, b/small\nc\nc\nc\n");
  const Lines clips = read("list.txt");
  EXPECT_EQ(clips.size(), 7U);
  EXPECT_EQ(std::ranges::count(clips, "a/HR/x.mp4 < a/LR/x.mp4"), 2);
  EXPECT_EQ(std::ranges::count(clips, "c/z.mp4"), 3);
}

TEST_F(Datasets, ExcludedClipsTakeTheirPartnersAlong) {
  frames({"s/hq/000", "s/hq/001", "s/hq/old/002", "s/lq/000", "s/lq/001", "s/lq/old/002"});
  const std::string list = write_file("out.txt", "000 100 (720,1280,3)\nold/002\n");
  for (const Lines& exclude :
       {Lines{"000", "old/"}, Lines{"hq/000", folder_ / "s/hq/old"}, Lines{list}}) {
    EXPECT_THAT(read("s", {.exclude = exclude}), ElementsAre("s/hq/001/ < s/lq/001/"));
  }
  EXPECT_THAT(test::error_of([&] { read("s", {.exclude = {"0"}}); }),
              HasSubstr("data.exclude: no clip or folder of the dataset is named '0'"));
}

TEST(MatchNames, ANameHasOnlyOnePartner) {
  const std::map<std::string, std::string> expected = {{"a", "a"}};
  EXPECT_EQ(match_names({"a", "a_x4"}, {"a"}), expected);
  EXPECT_EQ(match_names({"a"}, {"a", "a_x4"}), expected);
}

TEST(MatchNames, MarksOfRoleAndScaleAreNoObstacleWhereOnlyOneFits) {
  const std::map<std::string, std::string> expected = {
      {"a_SR", "a_HR"}, {"lr_b", "hr_b"}, {"c_LRBI_x4", "c_HR_x4"}, {"d_LR4", "d_HR"}};
  EXPECT_EQ(match_names({"a_SR", "lr_b", "c_LRBI_x4", "d_LR4", "e_SR", "e_LR"},
                        {"a_HR", "hr_b", "c_HR_x4", "d_HR", "e_HR"}),
            expected);
}

}  // namespace
}  // namespace oasis::data
#endif  // OASIS_WITH_MEDIA
