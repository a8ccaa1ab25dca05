#include "oasis/jobs/upscale.h"

#include <gtest/gtest.h>

#include "oasis/core/error.h"
#include "support/folder_test.h"

namespace oasis {
namespace {

using PublicUpscale = test::FolderTest;

TEST_F(PublicUpscale, WritesTheFramesOfTheProgramAndKeepsAnExistingFile) {
  ASSERT_EQ(shell("ffmpeg -nostdin -v error -f lavfi -i testsrc2=size=48x32 -frames:v 3 in.mkv && "
                  "oasis-infer in.mkv --precision fp32 "
                  "program.mkv --model oasis-student --scale 2 --codec ffv1 --device cpu"),
            0)
      << said();
  const UpscaleOptions options{
      .model = "oasis-student", .device = "cpu", .precision = "fp32", .scale = 2, .codec = "ffv1"};
  const auto call = [&] { return upscale(folder_ / "in.mkv", folder_ / "library.mkv", options); };
  const infer::UpscaleReport report = call();
  EXPECT_EQ(report.frames, 3);
  EXPECT_EQ(report.output, (infer::Size{96, 64}));
  EXPECT_EQ(shell("for f in library program; do ffmpeg -nostdin -v error -i $f.mkv -f framemd5 "
                  "$f.framemd5; "
                  "done && cmp library.framemd5 program.framemd5"),
            0)
      << said();
  EXPECT_THROW(call(), Error);
}

}  // namespace
}  // namespace oasis
