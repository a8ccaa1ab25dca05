#include "oasis/jobs/upscale.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>

#include "oasis/core/error.h"
#include "support/run_program.h"
#include "support/temp_folder.h"

namespace oasis {
namespace {

TEST(PublicUpscale, WritesTheFramesOfTheProgramAndKeepsAnExistingFile) {
  const test::TempFolder folder;
  const auto shell = [&](const std::string& command) {
    const auto [status, said] =
        test::run_shell(fmt::format("cd '{}' && {}", folder.path().string(), command));
    EXPECT_EQ(status, 0) << said;
    return said;
  };
  shell("ffmpeg -nostdin -v error -f lavfi -i testsrc2=size=48x32 -frames:v 3 in.mkv");
  shell("oasis-infer in.mkv program.mkv --model oasis-student --scale 2 --codec ffv1 --device cpu");
  const UpscaleOptions options{.model = "oasis-student", .device = "cpu", .scale = 2, .codec = "ffv1"};
  const auto call = [&] { return upscale(folder / "in.mkv", folder / "library.mkv", options); };
  const infer::UpscaleReport report = call();
  EXPECT_EQ(report.frames, 3);
  EXPECT_EQ(report.output, (infer::Size{96, 64}));
  EXPECT_EQ(shell("ffmpeg -nostdin -v error -i library.mkv -f framemd5 -"),
            shell("ffmpeg -nostdin -v error -i program.mkv -f framemd5 -"));
  EXPECT_THROW(call(), Error);
}

}  // namespace
}  // namespace oasis
