#ifdef OASIS_WITH_MEDIA
#include "data/media/dataset.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <set>

#include "data/media/name_marks.h"
#include "support/error_of.h"
#include "support/folder_test.h"

namespace oasis::data {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Lines = std::vector<std::string>;

/// Empty files suffice for what names decide.
class Datasets : public test::FolderTest {
 protected:
  void files(const Lines& names) const {
    for (const std::string& name : names) write_file(name);
  }
  void frames(const Lines& folders) const {
    for (const std::string& name : folders) files({name + "/im1.png", name + "/im2.png"});
  }

  /// "HQ" or "HQ < LQ" for each clip, with "/" behind a folder; "!PATH" for each problem.
  Lines read(const std::string& path, const DatasetOptions& options = {}) const {
    const auto name = [this](const FoundClip& clip) {
      return clip.path.lexically_relative(folder_).string() +
             (clip.kind == FoundClip::Kind::frames ? "/" : "");
    };
    const Dataset dataset = find_dataset(folder_ / path, options);
    Lines lines;
    for (const auto& [hq, lq, variant] : dataset.clips) {
      lines.push_back(name(hq) + (lq ? " < " + name(*lq) : ""));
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
  const std::string clip = "-i " OASIS_SOURCE_DIR "/samples/sample.mp4";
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
