#include "oasis/jobs/upscale.h"

#include <gtest/gtest.h>

#include "oasis/core/error.h"
#include "support/folder_test.h"
#include "support/forked.h"

namespace oasis {
namespace {

using PublicUpscale = test::FolderTest;

TEST_F(PublicUpscale, WritesTheFramesOfTheProgramAndKeepsAnExistingFile) {
  make_clip("in.mkv", "-f lavfi -i testsrc2=size=48x32 -frames:v 3");
  ASSERT_EQ(
      shell(test::forked("oasis-infer in.mkv program.mkv --precision fp32 --model oasis-student "
                         "--scale 2 --codec ffv1 --device cpu")),
      0)
      << said();
  const UpscaleOptions options{
      .model = "oasis-student", .device = "cpu", .precision = "fp32", .scale = 2, .codec = "ffv1"};
  const auto call = [&] { return upscale(folder_ / "in.mkv", folder_ / "library.mkv", options); };
  const infer::UpscaleReport report = call();
  EXPECT_EQ(report.frames, 3);
  EXPECT_EQ(report.output, (infer::Size{96, 64}));
  make_clip("library.framemd5", "-i library.mkv -f framemd5");
  make_clip("program.framemd5", "-i program.mkv -f framemd5");
  EXPECT_EQ(read_file("library.framemd5"), read_file("program.framemd5"));
  EXPECT_THROW(call(), Error);
}

}  // namespace
}  // namespace oasis
