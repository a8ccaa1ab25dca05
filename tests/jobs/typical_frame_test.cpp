#include "jobs/model_choice/typical_frame.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>

#include "jobs/model_choice/model_choice.h"
#include "oasis/media/video_reader.h"
#include "support/programs.h"
#include "support/temporary_folder.h"

namespace oasis::jobs {
namespace {

TEST(TypicalFrame, IsNoisyThoughTheFilmBeginsBlack) {
  const test::TemporaryFolder folder;
  const auto video = folder.path() / "fades-in.mkv";
  test::make_clip(
      video,
      "-f lavfi -i testsrc2=s=64x48:r=10:d=10,noise=alls=30:allf=t,fade=in:0:40 -c:v ffv1 -g 10");
  media::Frame first;
  ASSERT_TRUE(media::VideoReader::open(video)->next(first));
  EXPECT_LT(noise_level(first), 1);
  EXPECT_GT(noise_level(typical_frame(video, first)), 5);
}

}  // namespace
}  // namespace oasis::jobs
