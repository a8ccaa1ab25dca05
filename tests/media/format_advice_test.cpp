#include <gmock/gmock.h>

#include <string>

#include "media/encode/output_codec.h"
#include "oasis/media/video_reader.h"
#include "support/error_of.h"
#include "support/folder_test.h"

namespace oasis::media {
namespace {

using FormatAdvice = test::FolderTest;

TEST_F(FormatAdvice, RawVideoGetsACommandThatConvertsIt) {
  make_clip("raw.yuv", "-f lavfi -i testsrc2=s=64x48:d=0.2 -pix_fmt yuv420p");
  rename(folder_ / "raw.yuv", folder_ / "my clip.YUV");
  std::string advice = test::error_of([&] { VideoReader::open(folder_ / "my clip.YUV"); });
  ASSERT_THAT(advice, testing::HasSubstr("is raw video"));
  const std::string size = "WIDTHxHEIGHT";
  advice.replace(advice.find(size), size.size(), "64x48");
  ASSERT_EQ(shell(advice.substr(advice.find("ffmpeg -f"))), 0) << said();
  EXPECT_EQ(VideoReader::open(folder_ / "converted.y4m")->info().frame_count, 5);
}

TEST_F(FormatAdvice, ARefusedCodecNamesTheContainersThatHoldIt) {
  const auto advice = [](const std::string& name, const std::string& codec) {
    WriterOptions options;
    options.codec = codec;
    return test::error_of([&] { output_codec(name, options, {}, 64, 64); });
  };
  EXPECT_THAT(advice("a.mp4", "prores"), testing::EndsWith("; use .mov or .mkv"));
  EXPECT_THAT(advice("a.webm", "h264"), testing::EndsWith("; use .mkv or .mp4 or .mov"));
}

}  // namespace
}  // namespace oasis::media
