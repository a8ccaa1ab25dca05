#ifdef OASIS_WITH_MEDIA

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <opencv2/core.hpp>

#include "data/media/clip_frames.h"
#include "support/folder_test.h"

namespace oasis::data {
namespace {

using ReadBlock = test::FolderTest;

TEST_F(ReadBlock, HasTheBitsOfAWholeConvertedFrame) {
  cv::RNG random(1);
  for (const char* format : {"320x200 -pix_fmt yuv420p", "333x197 -pix_fmt yuv420p -color_range pc",
                             "322x194 -pix_fmt yuv420p10le -chroma_sample_location topleft"}) {
    const auto path = folder_ / fmt::format("{}.mkv", random.next());
    make_clip(path, fmt::format("-f lavfi -i testsrc2,noise=alls=60 -frames:v 1 -c:v ffv1 -s {}",
                                format));
    media::Frame whole;
    ASSERT_TRUE(media::VideoReader::open(path, clip_reading())->next(whole));
    const Clip clip{path, whole.width, whole.height, 1, false, {}};
    OpenVideos videos;
    for (int i = 0; i < 25; ++i) {  // Many of these blocks touch an edge.
      const cv::Rect block =
          cv::Rect(random.uniform(-60, clip.width), random.uniform(-60, clip.height), 100, 64) &
          cv::Rect(0, 0, clip.width, clip.height);
      EXPECT_EQ(cv::norm(read_block(videos, clip, 0, 1, block)[0], cut_picture(whole, block)), 0)
          << format << " " << block;
    }
  }
}

}  // namespace
}  // namespace oasis::data

#endif
