#include <gmock/gmock.h>

#include <opencv2/core.hpp>
#include <set>

#include "degrade/pipeline.h"
#include "degrade/read_options.h"
#include "test_clip.h"

namespace oasis::degrade {
namespace {

Pipeline video_pipeline(const std::string& keys) {
  return Pipeline(read_options(config::ConfigNode::parse(
      "{scale: 1, swscale: unbiased, pipeline: [{op: resize_to_target}, {op: video, " + keys +
          "}]}",
      "x.yaml")));
}

TEST(Crf, IsDrawnFromItsRangeForX264) {
  const Pipeline pipeline = video_pipeline("crf: [18, 35]");
  std::set<double> drawn;
  for (std::uint64_t uid = 0; uid < 100; ++uid) {
    const auto video = std::get<VideoPlan>(pipeline.plan({.uid = uid}, 2).operators[1].drawn);
    EXPECT_EQ(video.codec, VideoCodec::libx264);
    drawn.insert(video.crf.value_or(0));
  }
  EXPECT_NEAR(*drawn.begin(), 19, 1);
  EXPECT_NEAR(*drawn.rbegin(), 34, 1);
  EXPECT_THAT(describe(video_pipeline("crf: [23, 23]").plan({}, 2)),
              ::testing::EndsWith("video1 libx264 crf 23.0 at 25 fps"));
  EXPECT_THAT(describe(video_pipeline("crf: [23, 23], fps: 5").plan({}, 2)),
              ::testing::EndsWith("at 5 fps"));
}

TEST(Crf, AHigherValueLosesMore) {
  const Frames clip = make_test_clip(4, 48, 64);
  double previous = 0;
  for (const char* range : {"crf: [0, 0]", "crf: [25, 25]", "crf: [35, 35]", "crf: [51, 51]"}) {
    const double error = cv::norm(video_pipeline(range).run(clip, SampleKey{}).lq[2], clip[2]);
    EXPECT_GT(error, 1.1 * previous) << range;
    previous = error;
  }
}

}  // namespace
}  // namespace oasis::degrade
