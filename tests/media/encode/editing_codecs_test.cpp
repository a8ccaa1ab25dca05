// Tests the codecs and options for output that will be edited further.
#include <cmath>
#include <cstring>

#include "../media_fixture.h"
#include "media/encode/codec_roundtrip.h"
#include "oasis/core/error.h"
#include "support/error_of.h"

namespace oasis::media {
namespace {

class EditingCodecs : public MediaTest {
 protected:
  void SetUp() override {
    in_ = make("in.mkv", "-f lavfi -i testsrc2=s=64x48:r=25,format=yuv420p -c:v ffv1 -frames:v 6");
  }

  std::string coded_as(const std::string& out, const std::string& codec) {
    WriterOptions options;
    options.codec = codec;
    copy(in_, at(out), options, 2);
    EXPECT_EQ(count_frames(at(out)), 6) << out;
    return probe(at(out), "stream=codec_name,profile,pix_fmt");
  }

  /// Returns the error message, or "" if the options are accepted.
  std::string refusal(const std::string& out, const std::string& codec,
                      const std::string& encoder_options = "") {
    WriterOptions options;
    options.codec = codec;
    options.encoder_options = encoder_options;
    // This validates the options before any encoding.
    return test::error_of(ExitCode::usage, [&] { VideoWriter::claim(at(out), options); });
  }

  std::string in_;
};

TEST_F(EditingCodecs, ProResHasTenBits) {
  EXPECT_EQ(coded_as("a.mov", "prores"), "prores,HQ,yuv422p10le\n");
  EXPECT_EQ(coded_as("a.mkv", "prores"), "prores,HQ,yuv422p10le\n");
  EXPECT_NE(refusal("a.mp4", "prores").find("is not supported"), std::string::npos);
}

TEST_F(EditingCodecs, Av1TakesAnySize) {
  if (!has_encoder("libaom-av1")) {
    EXPECT_NE(refusal("a.mp4", "av1").find("built without"), std::string::npos);
    return;
  }
  for (const std::string out : {"a.mp4", "a.mkv", "a.webm"}) {
    EXPECT_EQ(coded_as(out, "av1"), "av1,Main,yuv420p\n");
  }
  in_ = make("odd.mkv", "-f lavfi -i testsrc2=s=33x25,format=yuv444p -c:v ffv1 -frames:v 6");
  WriterOptions options;
  options.codec = "av1";
  copy(in_, at("odd.mp4"), options);
  EXPECT_EQ(probe(at("odd.mp4"), "stream=width,height"), "33,25\n");
}

TEST_F(EditingCodecs, SixteenBitsOfAnySource) {
  EXPECT_EQ(coded_as("a.mkv", "png16").substr(0, 4), "png,");
  EXPECT_EQ(probe(at("a.mkv"), "stream=pix_fmt"), "rgb48be\n");
  WriterOptions options;
  options.codec = "png16";
  copy(in_, at("frames"), options);
  EXPECT_EQ(probe(at("frames/000001.png"), "stream=pix_fmt"), "rgb48be\n");
  EXPECT_NE(refusal("a.jpg", "png16").find("is not supported"), std::string::npos);
}

TEST_F(EditingCodecs, ExrHoldsLinearLight) {
  in_ = make("gray.mkv",
             "-f lavfi -i color=0x808080:s=32x32,format=gbrp -c:v ffv1 -frames:v 2 "
             "-color_trc bt709");
  WriterOptions options;
  options.codec = "exr";
  // The second pass must recognise the first pass's frames as its own output, and overwrite them.
  for (const bool again : {false, true}) {
    options.overwrite = again;
    copy(in_, at("frames"), options);
  }
  const double signal = samples(in_, "rgb24")[0] / 255.0;
  const std::vector<std::uint8_t> bytes = samples(at("frames/000002.exr"), "gbrpf32le");
  ASSERT_EQ(bytes.size(), 3u * 32 * 32 * 4);
  for (std::size_t i = 0; i < bytes.size(); i += 4) {
    float light = 0;
    std::memcpy(&light, &bytes[i], sizeof light);
    ASSERT_NEAR(light, std::pow(signal, 2.4), 2e-4);  // BT.1886, in half floats
  }
  EXPECT_NE(refusal("a.mkv", "exr").find("folder"), std::string::npos);
}

TEST_F(EditingCodecs, TakesOptionsOfTheEncoder) {
  WriterOptions options;
  copy(in_, at("usual.mp4"), options, 4);
  options.encoder_options = "preset=ultrafast:tune=film:g=2:x264-params=qpmin=40\\:bframes=0";
  copy(in_, at("own.mp4"), options, 4);
  // x264 writes its settings into the stream.
  EXPECT_NE(run("cat " + at("own.mp4")).find("bframes=0"), std::string::npos);
  const std::string flags = probe(at("own.mp4"), "packet=flags");
  EXPECT_EQ(std::count(flags.begin(), flags.end(), 'K'), 3);
  options.encoder_options = "b=20k";  // a bit rate instead of constant quality
  copy(in_, at("rate.mp4"), options, 4);
  EXPECT_LT(std::filesystem::file_size(at("rate.mp4")),
            std::filesystem::file_size(at("usual.mp4")));
}

TEST_F(EditingCodecs, NamesTheOptionThatIsWrong) {
  EXPECT_NE(refusal("a.mp4", "", "preset=slow:sped=9").find("no option \"sped\""),
            std::string::npos);
  EXPECT_NE(refusal("a.mp4", "", "g=often").find("\"often\" for g"), std::string::npos);
  EXPECT_NE(refusal("a.mp4", "", "tune=nonsense").find("nonsense"), std::string::npos);
  EXPECT_NE(refusal("a.mp4", "", "slow").find("name=value"), std::string::npos);
  EXPECT_NE(refusal("frames", "", "preset=slow").find("not for png"), std::string::npos);
  EXPECT_EQ(refusal("frames", "exr", "compression=rle"), "");
}

}  // namespace
}  // namespace oasis::media
