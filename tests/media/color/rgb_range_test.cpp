#include "media/media_fixture.h"

namespace oasis::media {
namespace {

using RgbRange = MediaTest;

TEST_F(RgbRange, ALimitedTagIsIgnoredAsByFfmpeg) {
  const std::string clip = make("tagged.mkv",
                                "-f lavfi -i color=0x303030:s=16x16,format=bgr0,setparams=range=tv "
                                "-frames:v 1 -c:v ffv1 -color_range tv");
  ASSERT_EQ(probe(clip, "stream=color_range"), "tv\n");
  Frame frame;
  ASSERT_TRUE(VideoReader::open(clip)->next(frame));
  EXPECT_NEAR(255 * frame.rgb[0], samples(clip, "rgb24").at(0), 0.01);
}

}  // namespace
}  // namespace oasis::media
