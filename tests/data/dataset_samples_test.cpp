#ifdef OASIS_WITH_MEDIA
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <torch/types.h>

#include <set>

#include "data/video_source.h"
#include "support/error_of.h"
#include "support/folder_test.h"

namespace oasis::data {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

class DatasetSamples : public test::FolderTest {
 protected:
  /// Writes a moving 96x72 clip with a scene cut before frame 4.
  void write_two_scenes(const std::string& name, int frames,
                        const std::string& filter = "null") const {
    make_clip(name, fmt::format("-f lavfi -i testsrc2=s=96x72 -frames:v {} -vf "
                                "'format=gbrp,scroll=h=0.01,negate=enable=gte(n\\,4),{}' {}",
                                frames, filter, name.ends_with(".mkv") ? "-c:v ffv1" : ""));
  }

  VideoSource source(const std::string& path, std::int64_t scale = 4,
                     std::int64_t side = 48) const {
    VideoSource::Options options;
    options.crop = {.frames = 3, .width = side, .height = side, .extra_frames = 2, .turn = true};
    options.scale = scale;
    options.check_content = false;  // some HQ clips here are negatives of their LQ
    return {folder_ / path, folder_ / (path + ".json"), options, nullptr};
  }
};

TEST_F(DatasetSamples, FramesGiveTheSamplesOfTheirLosslessVideo) {
  // Both lengths are tested because a short folder's scene cuts are detected for each sample
  // instead of being indexed.
  for (const int frames : {7, 20}) {
    const std::string video = fmt::format("v{}", frames), images = fmt::format("f{}", frames);
    write_two_scenes(video + "/a.mkv", frames);
    make_clip(images + "/a/%08d.png", "-i " + video + "/a.mkv");
    const ClipIndex index = index_clips(folder_ / video, {16, 16}, folder_ / "cuts.json");
    ASSERT_THAT(index.clips.at(0).cuts, ::testing::ElementsAre(4));
    const VideoSource of_video = source(video), of_images = source(images);
    for (std::uint64_t uid = 0; uid < 6; ++uid) {
      EXPECT_TRUE(of_images.sample(uid).hq.equal(of_video.sample(uid).hq)) << frames << " " << uid;
      EXPECT_TRUE(of_images.sample(uid).lq.equal(of_video.sample(uid).lq)) << frames << " " << uid;
    }
  }
}

TEST_F(DatasetSamples, AShortSceneGivesEveryRunOfRealFramesAndNoOther) {
  write_two_scenes("a.mkv", 9);
  // The scenes have 4 and 5 frames.
  for (const auto& [frames, runs] : {std::pair{3, 5}, {4, 3}, {5, 1}}) {
    const VideoSource clips(folder_ / "a.mkv", folder_ / "index.json",
                            {.crop = {.frames = frames, .width = 96, .height = 72}}, nullptr);
    std::set<std::string> drawn;
    for (std::uint64_t block = 0; block < 40; ++block) {
      for (const auto& sample : clips.samples_of_block(block, {block, block + 40, block + 80})) {
        ASSERT_FALSE(sample.hq.select(1, -1).equal(sample.hq.select(1, -2))) << sample.origin;
        drawn.insert(sample.origin);
      }
    }
    EXPECT_EQ(std::ssize(drawn), runs);
  }
}

TEST_F(DatasetSamples, CropsOfAPairAreAlignedAtEveryScale) {
  for (const int scale : {1, 2, 3, 4}) {
    const std::string set = fmt::format("x{}", scale);
    // HQ is the negative of LQ with each pixel repeated, so that the stored LQ cannot be mistaken
    // for one computed from HQ.
    write_two_scenes(set + "/lq/a.mkv", 7);
    write_two_scenes(set + "/hq/a.mkv", 7,
                     fmt::format("negate,scale=iw*{0}:ih*{0}:flags=neighbor", scale));
    const VideoSource pairs = source(set, scale);
    for (std::uint64_t uid = 0; uid < 4; ++uid) {
      const TrainingSample sample = pairs.sample(uid);
      const at::Tensor repeated = sample.lq.repeat_interleave(scale, 2).repeat_interleave(scale, 3);
      EXPECT_LT((repeated + sample.hq).abs().max().item<double>(), 0.02) << scale << " " << uid;
    }
  }
}

TEST_F(DatasetSamples, LqOfEqualSizeIsDownscaledAsAWholeFrameWouldBe) {
  write_two_scenes("s/GT/a.png", 1, "negate");
  write_two_scenes("s/LQ/a.png", 1);
  VideoSource::Options options;
  options.crop = {.frames = 1, .width = 96, .height = 72, .flip = false};
  options.check_content = false;
  const TrainingSample whole =
      VideoSource(folder_ / "s", folder_ / "i.json", options, {}).sample(0);
  const at::Tensor expected = at::_upsample_bicubic2d_aa(-whole.hq, {18, 24}, false).clamp(-1, 1);
  EXPECT_LT((whole.lq - expected).abs().max().item<double>(), 1e-4);
  options.crop.width = options.crop.height = 32;
  const VideoSource crops(folder_ / "s", folder_ / "i.json", options, {});
  for (std::uint64_t uid = 0; uid < 4; ++uid) {
    const TrainingSample crop = crops.sample(uid);
    const std::string place = crop.origin.substr(crop.origin.rfind(' '));
    const int x = std::stoi(place), y = std::stoi(place.substr(place.find(',') + 1));
    const at::Tensor part = expected.narrow(2, y / 4, 8).narrow(3, x / 4, 8);
    EXPECT_LT((crop.lq - part).abs().max().item<double>(), 1e-4) << crop.origin;
  }
}

TEST_F(DatasetSamples, AMismatchNamesThePair) {
  write_two_scenes("size/hq/a.mkv", 3);
  write_two_scenes("size/lq/a.mkv", 3, "scale=48:36");
  EXPECT_THAT(test::error_of([&] { source("size"); }),
              AllOf(HasSubstr("hq/a.mkv"), HasSubstr("lq/a.mkv is 48x36"), HasSubstr("24x18")));
  write_two_scenes("length/hq/a.mkv", 3);
  write_two_scenes("length/lq/a.mkv", 4, "scale=24:18");
  EXPECT_THAT(test::error_of([&] { source("length"); }),
              AllOf(HasSubstr("hq/a.mkv: it has 3 frames"), HasSubstr("lq/a.mkv has 4")));
}

TEST_F(DatasetSamples, ACutOffFrameOfAShortFolderIsFound) {
  write_two_scenes("s/a/%d.png", 4);
  std::filesystem::resize_file(folder_ / "s/a/3.png", 100);
  const ClipIndex index = index_clips(folder_ / "s", {16, 16}, folder_ / "index.json");
  EXPECT_TRUE(index.clips.empty());
  EXPECT_EQ(index.problems.at(0).kind, ClipProblem::Kind::damaged);
}

TEST_F(DatasetSamples, AShortFolderIsIndexedOnceAndWithoutDecoding) {
  write_two_scenes("s/a/%d.png", 4);
  // Corrupt the pixel data, but leave the PNG's header and trailer intact.
  std::string image = read_file("s/a/4.png");
  std::fill(image.begin() + 200, image.end() - 200, '\0');
  write_file("s/a/4.png", image);
  const auto frames = [&] {
    return index_clips(folder_ / "s", {16, 16}, folder_ / "index.json").clips.at(0).frames;
  };
  EXPECT_EQ(frames(), 4);
  write_file("s/a/4.png", "");
  EXPECT_EQ(frames(), 4) << "from the cache";
}

TEST_F(DatasetSamples, InterlacedVideoLosesItsCombs) {
  make_clip("tv/a.mp4",
            "-f lavfi -i testsrc2=s=128x128:r=50:d=0.5 -vf scroll=h=0.03,interlace -flags "
            "+ildct+ilme -crf 10");
  const auto combing = [&](Layout layout) {
    IndexOptions indexing{16, 16};
    indexing.dataset.layout = layout;
    VideoSource::Options options;
    options.crop = {.frames = 1, .width = 128, .height = 128};
    const VideoSource video(index_clips(folder_ / "tv", indexing, folder_ / "i.json"), options, {});
    return video.sample(0).hq.diff(2, 2).abs().mean().item<double>();
  };
  EXPECT_LT(combing(Layout::automatic), 0.3 * combing(Layout::files));
}

}  // namespace
}  // namespace oasis::data
#endif  // OASIS_WITH_MEDIA
