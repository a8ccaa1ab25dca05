#include "media/encode/output_codec.h"

extern "C" {
#include <libavutil/opt.h>
}

#include <gmock/gmock.h>

#include "../media_fixture.h"
#include "media/encode/encoder_options.h"
#include "media/encode/size_limits.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

using testing::HasSubstr;

class OutputCodec : public MediaTest {
 protected:
  static std::string codec_for(int width, int height, const WriterOptions& options = {},
                               const std::string& name = "a.mp4", int bit_depth = 8) {
    VideoInfo input;
    input.bit_depth = bit_depth;
    return output_codec(name, options, input, width, height);
  }

  static WriterOptions with(const std::string& codec, const std::string& encoder_options = "") {
    WriterOptions options;
    options.codec = codec;
    options.encoder_options = encoder_options;
    return options;
  }
};

TEST_F(OutputCodec, IsHevcAbove4096Pixels) {
  EXPECT_EQ(codec_for(4096, 2304), "h264");
  EXPECT_EQ(codec_for(5120, 2880), "hevc");
  EXPECT_EQ(codec_for(2304, 4098, {}, "a.mkv"), "hevc");
  EXPECT_EQ(codec_for(5120, 2880, {}, "a.mov", 10), "hevc10");
  EXPECT_EQ(codec_for(5120, 2880, {}, "a.webm"), "vp9");
  EXPECT_EQ(codec_for(5120, 2880, {}, "frames/"), "png");
  EXPECT_EQ(codec_for(5120, 2880, with("h264")), "h264");
  EXPECT_EQ(codec_for(5120, 8), "h264") << "too narrow for x265";
}

TEST_F(OutputCodec, OptionsOfX264KeepWorkingAtAnySize) {
  EXPECT_EQ(codec_for(5120, 2880, with("", "preset=fast")), "hevc");
  EXPECT_EQ(codec_for(5120, 2880, with("", "tune=film")), "h264");
  EXPECT_EQ(codec_for(5120, 2880, with("", "x264-params=ref=2")), "h264");
  EXPECT_THROW(codec_for(5120, 2880, with("", "sped=9")), Error);
}

TEST_F(OutputCodec, EncoderOptionsAreCheckedAgainstTheCodecOfTheSource) {
  const WriterOptions options = with("", "x265-params=bframes=0");
  EXPECT_NO_THROW(VideoWriter::claim(at("a.mp4"), options));
  EXPECT_EQ(codec_for(64, 64, options, "a.mp4", 10), "hevc10");
  EXPECT_THROW(codec_for(64, 64, options), Error);
}

TEST_F(OutputCodec, KnowsWhichContainerHoldsIt) {
  EXPECT_FALSE(container_holds("a.mp4", "prores"));
  EXPECT_FALSE(container_holds("a.WEBM", "h264"));
  EXPECT_TRUE(container_holds("a.mov", "prores"));
  EXPECT_TRUE(container_holds("a.mp4", "nonsense"));
}

TEST_F(OutputCodec, WarnsOfWhatPlayersRefuse) {
  EXPECT_EQ(playback_warning("h264", 4096, 2304, {60, 1}), "");
  EXPECT_THAT(playback_warning("h264", 5120, 2880, {25, 1}), HasSubstr("--codec hevc"));
  EXPECT_EQ(playback_warning("hevc", 7680, 4320, {120, 1}), "");
  EXPECT_EQ(playback_warning("hevc10", 4352, 8192, {25, 1}), "");
  EXPECT_EQ(playback_warning("ffv1", 10240, 5760, {25, 1}), "");
  for (const char* codec : {"h264", "hevc", "hevc10", "hevc_nvenc", "av1", "vp9"}) {
    EXPECT_THAT(playback_warning(codec, 10240, 5760, {25, 1}), HasSubstr("level 6.2")) << codec;
  }
  EXPECT_THAT(playback_warning("hevc", 17000, 64, {25, 1}), HasSubstr("level 6.2"));
  EXPECT_THAT(playback_warning("hevc", 7680, 4320, {240, 1}), HasSubstr("level 6.2"));
}

TEST_F(OutputCodec, AnEncoderThatRefusesTheSizeSaysSo) {
  try {
    VideoWriter::create(at("a.mp4"), with("h264"), {}, 16800, 16);
    ADD_FAILURE() << "x264 took a width of 16800";
  } catch (const Error& error) {
    EXPECT_THAT(error.what(), HasSubstr("invalid width")) << "FFmpeg's reason";
    EXPECT_THAT(error.what(), HasSubstr("--fit"));
  }
  EXPECT_THAT(encoder_advice("h264_nvenc", 5120, 2880), HasSubstr("at most 4096"));
  EXPECT_THAT(encoder_advice("hevc_nvenc", 10240, 5760), HasSubstr("at most 8192"));
  EXPECT_THAT(encoder_advice("hevc_nvenc", 5120, 2880), HasSubstr("driver"));
}

TEST_F(OutputCodec, CrfZeroIsTheBestQualityOfNvenc) {
  CodecChoice choice;
  choice.encoder = avcodec_find_encoder_by_name("hevc_nvenc");
  if (choice.encoder == nullptr) GTEST_SKIP() << "this FFmpeg was built without NVENC";
  for (const auto& [crf, expected] : {std::pair{0, 1.0}, {1, 1.0}, {30, 30.0}}) {
    choice.crf = crf;
    const CodecHandle encoder(avcodec_alloc_context3(choice.encoder));
    set_encoder_options(*encoder, choice);
    double quality = -1;
    ASSERT_GE(av_opt_get_double(encoder.get(), "cq", AV_OPT_SEARCH_CHILDREN, &quality), 0);
    EXPECT_EQ(quality, expected);
  }
  WriterOptions options = with("hevc_nvenc");
  options.crf = 51;
  EXPECT_EQ(codec_for(256, 256, options), "hevc_nvenc");
  options.crf = 52;
  EXPECT_THROW(codec_for(256, 256, options), Error);
}

TEST_F(OutputCodec, NvencsQualityIsNotCappedByADefaultBitrate) {
  CodecChoice choice;
  choice.encoder = avcodec_find_encoder_by_name("hevc_nvenc");
  ASSERT_NE(choice.encoder, nullptr) << "this FFmpeg was built without NVENC";
  const auto limit_for = [&](int width, int height) {
    const CodecHandle encoder(avcodec_alloc_context3(choice.encoder));
    encoder->width = width;
    encoder->height = height;
    encoder->framerate = {25, 1};
    set_encoder_options(*encoder, choice);
    return encoder->rc_max_rate;
  };
  EXPECT_EQ(limit_for(3840, 2160), 3840 * 2160 * 25);
  EXPECT_EQ(limit_for(7680, 4320), 240'000'000) << "the limit of HEVC's level 6.2";
}

TEST_F(OutputCodec, CaptionsThatAnEncoderHasSwitchedOffAreReported) {
  const auto writer = VideoWriter::create(at("a.mp4"), with("h264", "a53cc=0"), {}, 64, 48);
  Frame frame;
  frame.resize(64, 48);
  frame.captions = {0xfc, 0x41, 0x80};
  writer->write(frame);
  EXPECT_THAT(writer->warnings(), testing::ElementsAre(HasSubstr("a53cc=1")));
}

}  // namespace
}  // namespace oasis::media
