// Tests `CropOptions::intervals` and `reverse` on clips whose brightness is the frame's number.
#ifdef OASIS_WITH_MEDIA
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <cmath>
#include <set>

#include "data/video_source.h"
#include "degrade/pipeline.h"
#include "degrade/read_options.h"
#include "oasis/core/error.h"
#include "support/folder_test.h"

namespace oasis::data {
namespace {

// Programs of earlier releases may have constant options.
[[maybe_unused]] constexpr VideoSource::Options kConstantOptions{.crop = {.frames = 5}};

class FrameOrder : public test::FolderTest {
 protected:
  using Numbers = std::vector<std::int64_t>;

  /// A clip of 12 frames, with scenes of 7 and 5 frames.
  Clip numbered(const std::string& name, int side = 16) const {
    const bool is_video = name.ends_with(".mkv");
    make_clip(is_video ? name : name + "/%02d.png",
              fmt::format("-f lavfi -i color=s={0}x{0},format=gbrp,geq=r=N*8:g=N*8:b=N*8 "
                          "-frames:v 12 {1}",
                          side, is_video ? "-c:v ffv1" : ""));
    return {folder_ / name, side, side, 12, false, {7}};
  }

  static VideoSource source_of(const Clip& clip, CropOptions crop,
                               std::shared_ptr<const degrade::Pipeline> pipeline = {}) {
    crop.width = crop.height = 16;
    return {ClipIndex{{}, {clip}}, {.crop = crop}, std::move(pipeline)};
  }

  static Numbers numbers_of(const at::Tensor& clip) {
    Numbers numbers;
    for (const at::Tensor& frame : clip.unbind(1)) {
      numbers.push_back(std::llround((frame.mean().item<double>() + 1) * 127.5 / 8));
    }
    return numbers;
  }

  /// All sequences of frames that the source's samples have.
  static std::set<Numbers> sequences_of(const Clip& clip, const CropOptions& crop) {
    const VideoSource source = source_of(clip, crop);
    std::set<Numbers> sequences;
    for (std::uint64_t uid = 0; uid < 100; ++uid) {
      const TrainingSample sample = source.sample(uid);
      const Numbers numbers = numbers_of(sample.hq);
      EXPECT_EQ(numbers_of(sample.lq), numbers);
      EXPECT_THAT(sample.origin, ::testing::HasSubstr(fmt::format(" frame {} ", numbers[0])));
      sequences.insert(numbers);
    }
    return sequences;
  }
};

TEST_F(FrameOrder, SamplesTakeEveryFittingIntervalOfOneSceneInBothDirections) {
  const Clip video = numbered("a.mkv");
  Clip pair = video, pair_of_one_size = video;
  pair.lq = std::make_shared<Clip>(numbered("small.mkv", 4));
  pair_of_one_size.lq = std::make_shared<Clip>(video);
  const std::set<Numbers> expected = {{0, 2, 4}, {1, 3, 5}, {2, 4, 6}, {7, 9, 11}, {0, 3, 6},
                                      {4, 2, 0}, {5, 3, 1}, {6, 4, 2}, {11, 9, 7}, {6, 3, 0}};
  for (const Clip& clip : {video, numbered("frames"), pair, pair_of_one_size}) {
    EXPECT_EQ(sequences_of(clip, {.frames = 3, .intervals = {2, 3, 4}, .reverse = true}), expected)
        << clip.path;
  }
}

TEST_F(FrameOrder, ExtraFramesStayInTheScene) {
  EXPECT_EQ(sequences_of(numbered("a.mkv"), {.frames = 2, .extra_frames = 1, .intervals = {3}}),
            (std::set<Numbers>{{0, 3}, {3, 6}}));
}

TEST_F(FrameOrder, TheIntervalIsOneIfNoneFits) {
  const Clip video = numbered("a.mkv");
  EXPECT_EQ(sequences_of(video, {.frames = 7, .intervals = {2}}),
            (std::set<Numbers>{{0, 1, 2, 3, 4, 5, 6}}));
  EXPECT_EQ(
      sequences_of(video, {.frames = 8, .extra_frames = 0, .intervals = {2}, .reverse = true}),
      (std::set<Numbers>{{0, 1, 2, 3, 4, 5, 6, 6}, {6, 5, 4, 3, 2, 1, 0, 0}}));
  EXPECT_THROW(source_of(video, {.intervals = {0}}), Error);
}

TEST_F(FrameOrder, FramesAreReversedBeforeTheyAreDegraded) {
  const auto noise =
      std::make_shared<degrade::Pipeline>(degrade::read_options(config::ConfigNode::parse(
          "pipeline: [{op: resize_to_target}, {op: noise, types: {gaussian: 1}}]", "x.yaml")));
  const VideoSource source = source_of(
      numbered("a.mkv"), {.frames = 7, .extra_frames = 0, .flip = false, .reverse = true}, noise);
  int reversed = 0;
  for (std::uint64_t uid = 0; uid < 20; ++uid) {
    const TrainingSample sample = source.sample(uid);
    reversed += numbers_of(sample.hq)[0] == 6 ? 1 : 0;
    EXPECT_TRUE(noise->apply(sample.hq, {.uid = uid}).lq.allclose(sample.lq, 0, 0.01)) << uid;
  }
  EXPECT_NEAR(reversed, 10, 5);
}

}  // namespace
}  // namespace oasis::data
#endif
