// Tests the checks that read the content of clips: HQ/LQ pairing, duplicates, overlap with
// validation clips, and frame alignment.
#ifdef OASIS_WITH_MEDIA
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <torch/types.h>

#include <array>
#include <filesystem>
#include <string>
#include <vector>

#include "data/media/checks/thumbnail.h"
#include "data/video_source.h"
#include "support/error_of.h"
#include "support/folder_test.h"

namespace oasis::data {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class ContentChecks : public test::FolderTest {
 protected:
  static constexpr const char* kQuarter = "scale=32:24:flags=area";
  /// A filter that imitates another camera: softer, noisier, tinted, and shifted by 4 pixels.
  static constexpr const char* kPhone =
      "crop=124:92:4:4,pad=128:96,fillborders=right=4:bottom=4,gblur=1.5,"
      "colorchannelmixer=rr=0.8:gg=0.9:bb=1.15,noise=alls=12:allf=t";
  static constexpr const char* kAsYCbCr = "format=yuv444p,mergeplanes=0x010200:gbrp";

  ContentChecks() { options_.least_width = options_.least_height = 16; }

  /// Writes a 128x96 pan over a texture that depends on `seed`: a video if `name` ends in .mkv,
  /// otherwise a folder of frames.
  void shoot(const std::string& name, int seed, const std::string& filter = "null",
             int frames = 7) const {
    const bool is_video = name.ends_with(".mkv");
    make_clip(is_video ? name : name + "/%03d.png",
              fmt::format("-f lavfi -i color=gray:s=16x12,noise=c0s=100:all_seed={} -frames:v {} "
                          "-vf 'scale=128:96,format=gbrp,scroll=h=0.01,{}' {}",
                          seed, frames, filter, is_video ? "-c:v ffv1" : "-start_number 0"));
  }

  ClipIndex index(const std::string& source) const {
    return index_clips(folder_ / source, options_, folder_ / "index.json");
  }
  std::string below(const std::filesystem::path& path) const {
    return path.lexically_relative(folder_);
  }

  /// "HQ" or "HQ < LQ" for each clip that is trained on.
  std::vector<std::string> trained(const std::string& source) const {
    const ClipIndex found = index(source);
    require_matching_pairs(found);
    std::vector<std::string> lines;
    lines.reserve(found.clips.size());
    for (const Clip& clip : found.clips) {
      lines.push_back(below(clip.path) + (clip.lq ? " < " + below(clip.lq->path) : ""));
    }
    return lines;
  }
  std::string error_of_training(const std::string& source) const {
    return test::error_of([&] { trained(source); });
  }

  std::vector<std::string> warnings(const std::string& source) const {
    return summarise(index(source).findings);
  }
  /// The training clips that look like validation clips.
  std::vector<std::string> look_alikes(const std::string& source) const {
    std::vector<std::string> paths;
    for (const Finding& finding : index(source).findings) {
      if (finding.kind == Finding::Kind::like_validation) paths.push_back(below(finding.first));
    }
    return paths;
  }

  /// Returns the largest difference between LQ and 4x4-averaged HQ, over several samples.
  double pair_error(const std::string& source, std::int64_t width = 128,
                    std::int64_t height = 96) const {
    VideoSource::Options options;
    options.crop = {.frames = 2, .width = width, .height = height};
    const VideoSource pairs(index(source), options, nullptr);
    double error = 0;
    for (std::uint64_t uid = 0; uid < 12; ++uid) {
      const TrainingSample sample = pairs.sample(uid);
      const at::Tensor difference = at::avg_pool2d(sample.hq, 4) - sample.lq;
      error = std::max(error, difference.abs().mean({0, 2, 3}).max().item<double>());
    }
    return error;
  }

  IndexOptions options_;
};

TEST_F(ContentChecks, RedsTrainsWithoutReds4) {
  std::string meta_info;
  for (const int clip : {0, 1, 11, 12}) {
    shoot(fmt::format("REDS/train_sharp/{:03}", clip), clip + 1);
    shoot(fmt::format("REDS/train_sharp_bicubic/X4/{:03}", clip), clip + 1, kQuarter);
    meta_info += fmt::format("{:03} 7 (96,128,3)\n", clip);
  }
  ASSERT_EQ(shell("mkdir -p REDS4/GT && cp -r REDS/*p/000 REDS/*p/011 REDS4/GT"), 0);
  options_.dataset.list = write_file("meta_info_REDS_GT.txt", meta_info);
  const auto rest = ElementsAre("REDS/train_sharp/001 < REDS/train_sharp_bicubic/X4/001",
                                "REDS/train_sharp/012 < REDS/train_sharp_bicubic/X4/012");
  options_.dataset.exclude = {"000", "011"};
  EXPECT_THAT(trained("REDS"), rest);
  options_.dataset.exclude.clear();
  options_.validation = folder_ / "REDS4";
  EXPECT_THAT(trained("REDS"), rest);
  EXPECT_EQ(below(index("REDS").held_out.at(1).twin), "REDS4/GT/011");

  options_.dataset.check = ContentCheck::off;
  EXPECT_EQ(trained("REDS").size(), 4U);
  options_.validation = folder_ / "REDS/train_sharp";
  options_.validation_options.list = write_file("reds4.txt", "000\n011\n");
  EXPECT_THAT(trained("REDS"), rest) << "the same files need no content check";
}

TEST_F(ContentChecks, PublishedLayoutsPairTheirSiblingFolders) {
  for (const int clip : {0, 1}) {
    const auto in = [clip](const char* layout) { return fmt::format(fmt::runtime(layout), clip); };
    shoot(in("MVSR4x/tele/00{}"), clip + 1);
    shoot(in("MVSR4x/wide/00{}"), clip + 1, kPhone);
    shoot(in("RealVSR/GT/00{}"), clip + 1);
    shoot(in("RealVSR/LQ/00{}"), clip + 1, kPhone);
    shoot(in("RealVSR/GT_YCbCr/00{}"), clip + 1, kAsYCbCr);
    shoot(in("RealVSR/LQ_YCbCr/00{}"), clip + 1, fmt::format("{},{}", kPhone, kAsYCbCr));
    shoot(in("UDM10/scene{}/truth"), clip + 1);
    shoot(in("UDM10/scene{}/blur4"), clip + 1, kQuarter);
  }
  EXPECT_THAT(trained("MVSR4x"), ElementsAre("MVSR4x/tele/000 < MVSR4x/wide/000",
                                             "MVSR4x/tele/001 < MVSR4x/wide/001"));
  EXPECT_THAT(trained("RealVSR"),
              ElementsAre("RealVSR/GT/000 < RealVSR/LQ/000", "RealVSR/GT/001 < RealVSR/LQ/001"));
  EXPECT_THAT(trained("UDM10"), ElementsAre("UDM10/scene0/truth < UDM10/scene0/blur4",
                                            "UDM10/scene1/truth < UDM10/scene1/blur4"));
  ASSERT_EQ(shell("rm -r RealVSR/LQ*"), 0);
  EXPECT_THAT(trained("RealVSR"), ElementsAre("RealVSR/GT/000", "RealVSR/GT/001"));
}

TEST_F(ContentChecks, AGuessedPairOfOtherContentIsTwoHqClips) {
  shoot("s/high_tide/a.mkv", 1);
  shoot("s/low_tide/a.mkv", 2);
  shoot("s/low_tide/b.mkv", 3);
  shoot("s/sharp/c.mkv", 4);
  shoot("s/blur/c.mkv", 4, kPhone);
  EXPECT_THAT(trained("s"), ElementsAre("s/high_tide/a.mkv", "s/low_tide/a.mkv", "s/low_tide/b.mkv",
                                        "s/sharp/c.mkv < s/blur/c.mkv"));
  EXPECT_THAT(warnings("s"), ElementsAre(HasSubstr("they are two HQ clips")));
}

TEST_F(ContentChecks, PairsOfOtherContentAreAnErrorOnlyIfTheyAreMost) {
  for (const int clip : {1, 2, 3}) {
    shoot(fmt::format("s/sharp/{}.mkv", clip), clip);
    shoot(fmt::format("s/blur/{}.mkv", clip), clip == 2 ? 9 : clip, kQuarter);
  }
  const auto names_both = AllOf(HasSubstr("/2.mkv: it and its LQ"), HasSubstr("2.mkv show diff"),
                                HasSubstr("data.check_content"));
  for (const Layout layout : {Layout::pairs, Layout::automatic}) {
    options_.dataset.layout = layout;
    EXPECT_EQ(trained("s").size(), 3U);
    EXPECT_THAT(warnings("s"),
                ElementsAre(AllOf(HasSubstr("but are used: 1"), HasSubstr("blur/2.mkv"))));
  }
  write_file("list.txt", "s/sharp/2.mkv\ts/blur/2.mkv\n");
  EXPECT_THAT(error_of_training("list.txt"), names_both);
  ASSERT_EQ(shell("mkdir -p t/GT t/LQ && cp s/sharp/2.mkv t/GT && cp s/blur/2.mkv t/LQ"), 0);
  EXPECT_THAT(error_of_training("t"), names_both);
  shoot("t/LQ/2.mkv", 2, fmt::format("{},lutrgb=0:0:0", kQuarter));
  EXPECT_THAT(error_of_training("t"), names_both) << "a black LQ";
  options_.dataset.lq = folder_ / "s/blur/2.mkv";
  EXPECT_THAT(error_of_training("s/sharp/2.mkv"), names_both);
  options_.dataset.check = ContentCheck::off;
  EXPECT_EQ(error_of_training("s/sharp/2.mkv"), "");
}

TEST_F(ContentChecks, SiblingFoldersOfCopiesGetAWarningWithTheKeysToSet) {
  for (const int clip : {1, 2}) {
    shoot(fmt::format("same/master/{}", clip), clip);
    shoot(fmt::format("same/handheld/{}", clip), clip, kPhone);
    shoot(fmt::format("renamed/b/take{}.mkv", clip), clip);
    shoot(fmt::format("renamed/a/proxy{}.mkv", clip), clip, kQuarter);
    shoot(fmt::format("scenes/{}/orig", clip), clip);
    shoot(fmt::format("scenes/{}/small", clip), clip, kQuarter);
    shoot(fmt::format("days/monday/{}.mkv", clip), clip);
    shoot(fmt::format("days/tuesday/{}.mkv", clip), clip + 2);
  }
  for (const char* set : {"same", "renamed", "scenes"}) {
    EXPECT_EQ(trained(set).size(), 4U) << set;
    ASSERT_THAT(warnings(set), ElementsAre(HasSubstr("in different quality"))) << set;
  }
  EXPECT_THAT(warnings("renamed")[0],
              HasSubstr(fmt::format("data.train={0}/b and data.train_lq={0}/a",
                                    (folder_ / "renamed").string())));
  EXPECT_THAT(warnings("days"), IsEmpty());
  EXPECT_EQ(trained("days").size(), 4U);
  ASSERT_EQ(shell("cp -r days/monday days/backup"), 0);
  EXPECT_THAT(warnings("days"), ElementsAre(HasSubstr("identical clips")));
  options_.dataset.check = ContentCheck::off;
  EXPECT_THAT(warnings("same"), IsEmpty());
}

TEST_F(ContentChecks, ShotsOfAFixedCameraAreToldApartByTheirMotion) {
  const auto shot = [this](const std::string& name, const char* path, const char* filter) {
    make_clip(name, fmt::format("-f lavfi -i color=gray:s=16x12,noise=c0s=60,scale=128:96 -f lavfi "
                                "-i color=white:s=14x14 -filter_complex 'overlay={},{}' "
                                "-frames:v 17 -c:v ffv1",
                                path, filter));
  };
  shot("s/monday/a.mkv", "10+3*n:10", "null");
  shot("s/tuesday/a.mkv", "100-3*n:70", "gblur=1");
  shot("val/a.mkv", "10+3*n:10", "gblur=1");
  options_.validation = folder_ / "val";
  EXPECT_THAT(look_alikes("s"), ElementsAre("s/monday/a.mkv"));
  options_.validation.clear();
  EXPECT_THAT(warnings("s"), IsEmpty());
}

TEST_F(ContentChecks, ClipsWithoutFeaturesDecideNothing) {
  int number = 0;
  for (const char* look : {"lutrgb=0:0:0", "lutrgb=128:128:128,noise=alls=40:allf=t",
                           "lutrgb=val/128:val/128:val/128"}) {
    const std::string name = fmt::format("/{}.mkv", ++number);
    for (const char* folder : {"s/sharp", "s/more", "val"}) shoot(folder + name, 1, look);
    shoot("s/blur" + name, 2, fmt::format("{},{},noise=alls=8:allf=t", look, kQuarter));
  }
  // This LQ imitates the blotches that a heavy degradation leaves in a black clip.
  shoot("s/blur/1.mkv", 2, kQuarter);
  options_.validation = folder_ / "val";
  EXPECT_EQ(trained("s").size(), 6U);
  EXPECT_THAT(warnings("s"), IsEmpty());
}

TEST_F(ContentChecks, BlackBarsAndFadesHideNothing) {
  const std::string look = "scale=128:56,pad=128:96:0:20,fade=in:0:4";
  shoot("s/a.mkv", 1, look);
  shoot("s/b.mkv", 2, look);
  shoot("val/c.mkv", 2, look + ",scale=96:72");
  options_.validation = folder_ / "val";
  EXPECT_THAT(look_alikes("s"), ElementsAre("s/b.mkv"));
  options_.dataset.lq = folder_ / "s/b.mkv";
  EXPECT_THAT(error_of_training("s/a.mkv"), HasSubstr("different content"));
}

TEST(Thumbnails, TheCellsInWhichBlackBarsEndAreIgnored) {
  constexpr int side = Thumbnail::kSide, bar = 3;
  std::array<Thumbnail, 2> both;
  for (int copy = 0; copy < 2; ++copy) {
    both[copy] = {.width = 96, .height = 96, .contrast = 20};
    for (int cell = bar * side; cell < (side - bar) * side; ++cell) {
      const bool ends_bar = cell / side == bar || cell / side == side - 1 - bar;
      both[copy].cells[cell] = ends_bar ? 20 + 200 * copy : cell * cell % 251;
    }
  }
  EXPECT_GT(compare_thumbnails({both.data(), 1}, {both.data() + 1, 1}).mean, 0.999);
}

TEST_F(ContentChecks, ValidatingOnTheTrainingSetOnlyWarns) {
  shoot("s/a.mkv", 1);
  shoot("s/val/b.mkv", 2);
  options_.validation = folder_ / "s/.";
  EXPECT_EQ(trained("s").size(), 2U);
  EXPECT_THAT(index("s").warnings, ElementsAre(HasSubstr("names the training clips")));
  options_.validation = folder_ / "s/val";
  EXPECT_THAT(trained("s"), ElementsAre("s/a.mkv"));
}

TEST_F(ContentChecks, TrainingSamplesALargeTreeAndCheckReadsAll) {
  make_clip("s/%03d.bmp",
            "-f lavfi -i nullsrc=s=12x12,format=gray,geq=255*random\\(0\\) -s 48x48 -frames:v 600 "
            "-start_number 0");
  // By default, the content check samples only the clips 0, 2, 4, 7, 9, ...
  make_clip("val/001.png", "-i s/001.bmp -s 64x64");
  make_clip("val/other.png", "-i s/005.bmp -s 64x64");
  std::filesystem::copy(folder_ / "s/003.bmp", folder_ / "val/copy.bmp");
  options_.dataset.layout = Layout::photos;
  options_.validation = folder_ / "val";
  const auto held_out = [this] {
    std::string names;
    for (const HeldOutClip& clip : index("s").held_out) names += clip.path.stem().string() + " ";
    return names;
  };
  EXPECT_EQ(held_out(), "003 ");
  EXPECT_THAT(look_alikes("s"), ElementsAre("s/001.bmp"));
  options_.dataset.check = ContentCheck::all;
  EXPECT_THAT(look_alikes("s"), ElementsAre("s/001.bmp", "s/005.bmp"));

  options_.dataset.check = ContentCheck::sample;
  options_.dataset.holds_out_look_alikes = true;
  EXPECT_EQ(held_out(), "001 003 ");
  EXPECT_TRUE(index("s").sampled);
  options_.dataset.check = ContentCheck::all;
  EXPECT_EQ(held_out(), "001 003 005 ");
  options_.dataset.check = ContentCheck::sample;
  make_clip("val/third.png", "-i s/004.bmp -s 64x64");
  EXPECT_EQ(held_out(), "001 003 004 005 ") << "a find in the sample makes training read all";
}

TEST_F(ContentChecks, AnEarlierTestClipStaysOutAsFramesAndAsPhotos) {
  shoot("s/a", 1, "null", 3);
  shoot("s/b", 2, "null", 3);
  options_.dataset.layout = Layout::frames;
  options_.earlier_test_clips = {"a/000.png", "a/001.png", "a/002.png"};
  EXPECT_THAT(index("s").held_out,
              ElementsAre(::testing::Field(&HeldOutClip::path, folder_ / "s/a")));
  options_.dataset.layout = Layout::photos;
  options_.earlier_test_clips = {"a"};
  const auto photos = index("s").held_out;
  ASSERT_EQ(photos.size(), 3U);
  for (const HeldOutClip& photo : photos) EXPECT_EQ(photo.path.parent_path(), folder_ / "s/a");
}

TEST_F(ContentChecks, SignaturesAreCachedUntilTheFileChanges) {
  shoot("s/hq/a.mkv", 1);
  shoot("s/lq/a.mkv", 2, kQuarter);
  ASSERT_NE(error_of_training("s"), "");
  const auto file = folder_ / "s/lq/a.mkv";
  const auto time = std::filesystem::last_write_time(file);
  write_file(file, std::string(std::filesystem::file_size(file), 'x'));
  std::filesystem::last_write_time(file, time);
  EXPECT_THAT(error_of_training("s"), HasSubstr("different content")) << "from the cache";
  std::filesystem::resize_file(folder_ / "signatures.cache", 700);
  shoot("s/lq/a.mkv", 1, kQuarter);
  EXPECT_EQ(error_of_training("s"), "");
}

TEST_F(ContentChecks, FramesPairByNumber) {
  // Both lengths are tested because a short folder's scene cuts are detected for each sample
  // instead of being indexed.
  for (const int frames : {9, 20}) {
    const std::string set = std::to_string(frames);
    shoot(set + "/hq/a", 1, "null", frames);
    shoot(set + "/lq/a", 1, kQuarter, frames);
    ASSERT_EQ(shell(fmt::format("rm {0}/hq/a/002.png {0}/lq/a/006.png", set)), 0);
    EXPECT_LT(pair_error(set), 0.01) << frames;
    EXPECT_EQ(index(set).clips.at(0).frames, frames - 2);
    EXPECT_THAT(index(set).warnings, ElementsAre(HasSubstr("skipped 2 frames")));
  }
  shoot("video/hq/a", 1);
  shoot("video/lq/a.mkv", 1, kQuarter);
  ASSERT_EQ(shell("rm video/hq/a/002.png"), 0);
  EXPECT_LT(pair_error("video"), 0.01);
}

TEST_F(ContentChecks, AMissingFirstFrameIsNotCountingFromOne) {
  shoot("s/hq/a", 1);
  shoot("s/lq/a", 1, kQuarter);
  make_clip("ones/lq/a/%d.png", "-i s/lq/a/%03d.png");
  ASSERT_EQ(shell("cp -r s/hq ones && rm s/hq/a/000.png s/lq/a/006.png"), 0);
  EXPECT_LT(pair_error("ones"), 0.01);
  EXPECT_THAT(warnings("s"), ElementsAre(HasSubstr("out of step")));
}

TEST_F(ContentChecks, BothHalvesOfAPairGetOneColourMatrix) {
  const auto add = [this](const std::string& name, const char* size, const char* matrix) {
    make_clip(name, fmt::format("-f lavfi -i color=0x20c040:s={} -frames:v 2 -c:v ffv1 "
                                "-vf format=yuv420p,setparams=colorspace={}",
                                size, matrix));
  };
  int number = 0;
  for (const auto& [hq, lq] :
       {std::pair{"unknown", "unknown"}, {"bt709", "unknown"}, {"unknown", "smpte170m"}}) {
    const std::string set = std::to_string(++number);
    add(set + "/hq/a.mkv", "1280x64", hq);
    add(set + "/lq/a.mkv", "320x16", lq);
    EXPECT_LT(pair_error(set, 64, 64), 0.005) << hq << " " << lq;
    EXPECT_LT(pair_error(set, 64, 64), 0.005) << "from the cached index";
  }
}

TEST_F(ContentChecks, ListedFramesFormClipsAndListedPhotosStayPhotos) {
  shoot("s/gt/000", 1);
  shoot("s/gt/001", 2);
  shoot("s/small/001", 2, kQuarter);
  std::string frames, pairs;
  for (int t = 0; t < 7; ++t) {
    frames += fmt::format("000/{:03}.png (96, 128, 3)\n", t);
    if (t >= 2) frames += fmt::format("001/{:03}.png (96, 128, 3)\n", t);
    if (t >= 2) pairs += fmt::format("gt/001/{0:03}.png\tsmall/001/{0:03}.png\n", t);
  }
  write_file("s/gt/frames.txt", frames);
  const ClipIndex listed = index("s/gt/frames.txt");
  ASSERT_EQ(listed.clips.size(), 2U);
  EXPECT_EQ(listed.clips[0].frames, 7);
  EXPECT_THAT(listed.clips[1].places, ElementsAre(2, 3, 4, 5, 6));
  write_file("s/pairs.txt", pairs);
  EXPECT_THAT(trained("s/pairs.txt"), ElementsAre("s/gt/001 < s/small/001"));
  EXPECT_LT(pair_error("s/pairs.txt"), 0.01);

  make_clip("p/%d.png",
            "-f lavfi -i nullsrc=s=8x8,format=gray,geq=255*random\\(0\\) -s 96x96 -frames:v 3");
  write_file("p/photos.txt", "1.png\n2.png\n3.png\n");
  EXPECT_THAT(trained("p/photos.txt"), ElementsAre("p/1.png", "p/2.png", "p/3.png"));
}

TEST_F(ContentChecks, OnlyACopyOfEveryByteIsHeldOut) {
  shoot("s/a", 1);
  shoot("s/blank.mkv", 1, "lutrgb=0:0:0");
  ASSERT_EQ(shell("cp -r s val && cp -r s/a s/b && cp s/b/005.png s/b/006.png"), 0);
  options_.validation = folder_ / "val";
  EXPECT_THAT(trained("s"), ElementsAre("s/b"));
  EXPECT_THAT(look_alikes("s"), ElementsAre("s/b"));
}

TEST_F(ContentChecks, AFaintPairNeverClearlyDiffers) {
  const std::string dark = "lutrgb=val/6:val/6:val/6";
  shoot("s/hq/a.mkv", 1, dark);
  shoot("s/lq/a.mkv", 2, dark);
  EXPECT_EQ(error_of_training("s"), "");
  EXPECT_THAT(warnings("s"), ElementsAre(HasSubstr("look different, but are used")));
}

}  // namespace
}  // namespace oasis::data
#endif  // OASIS_WITH_MEDIA
