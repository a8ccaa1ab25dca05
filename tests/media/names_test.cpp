#include <filesystem>
#include <tuple>

#include "media/encode/codec_name.h"
#include "media/pixel_aspect.h"
#include "media/stream_address.h"
#include "media_fixture.h"
#include "oasis/core/error.h"

// Tests file names and sizes as users specify them.

namespace oasis::media {
namespace {

TEST(PixelAspect, KeepsTheShape) {
  VideoInfo input;
  const auto aspect = [&](Rational own, int width, int height) {
    input.sample_aspect = own;
    return pixel_aspect(input, width, height);
  };
  std::tie(input.width, input.height) = std::tuple(640, 480);
  EXPECT_EQ(aspect({1, 1}, 2560, 1920), (Rational{1, 1}));
  EXPECT_EQ(aspect({1, 1}, 1920, 1080), (Rational{3, 4}));
  std::tie(input.width, input.height) = std::tuple(854, 480);
  EXPECT_EQ(aspect({1, 1}, 1920, 1080), (Rational{1, 1})) << "1921.5 pixels would be exact";
  std::tie(input.width, input.height) = std::tuple(720, 576);
  EXPECT_EQ(aspect({64, 45}, 1024, 576), (Rational{1, 1}));
  EXPECT_EQ(aspect({64, 45}, 2880, 2304), (Rational{64, 45}));
  EXPECT_EQ(aspect({64, 45}, 1080, 864), (Rational{64, 45}));
}

TEST(CodecName, IsWhatPeopleMean) {
  for (const char* name : {"h265", "H.265", "x265", "HEVC", "libx265"}) {
    EXPECT_EQ(plain_codec_name(name), "hevc") << name;
  }
  EXPECT_EQ(plain_codec_name("x264"), "h264");
  EXPECT_EQ(plain_codec_name("h264_nvenc"), "h264_nvenc");
}

class NamesTest : public MediaTest {};

TEST_F(NamesTest, AnyNameIsAFile) {
  const std::string in =
      make("in.mkv", "-f lavfi -i testsrc2=s=64x48 -pix_fmt yuv420p -c:v ffv1 -frames:v 2");
  const std::string image = make("in.png", "-f lavfi -i testsrc2=s=64x48 -frames:v 1");
  const auto before = std::filesystem::current_path();
  std::filesystem::current_path(folder_);
  for (const std::string name : {"Trip: day 1.mkv", "-first.mkv", "50% off %d.mkv", "pipe:0.mkv"}) {
    std::filesystem::copy_file(in, name);
    copy(name, "2 " + name);
    copy(name, "http:" + name);
    EXPECT_EQ(count_frames("2 " + name), 2) << name;
    EXPECT_EQ(count_frames("http:" + name), 2) << name;
  }
  for (const std::string name : {"100%d.png", "what?.png", "all*.png", "{1}.png", "a:b.png"}) {
    std::filesystem::copy_file(image, name);
    EXPECT_EQ(count_frames(name), 1) << name;
  }
  std::filesystem::current_path(before);
}

TEST_F(NamesTest, PipesAreReadOnce) {
  EXPECT_TRUE(is_pipe("-"));
  EXPECT_FALSE(is_pipe(at("nothing")));
  std::filesystem::create_directory(at("in"));
  EXPECT_FALSE(is_pipe(at("in")));
  run("mkfifo " + at("fifo"));
  EXPECT_TRUE(is_pipe(at("fifo")));
  EXPECT_EQ(VideoWriter::claim(at("fifo"), {}), nullptr);
}

TEST_F(NamesTest, MistakesAreToldBeforeAnythingIsRead) {
  WriterOptions options;
  EXPECT_THROW(VideoWriter::claim(at("out.avi"), options), Error);
  options.codec = "h266";
  EXPECT_THROW(VideoWriter::claim(at("out.mkv"), options), Error);
  EXPECT_TRUE(std::filesystem::is_empty(folder_));
}

}  // namespace
}  // namespace oasis::media
