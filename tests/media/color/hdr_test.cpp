extern "C" {
#include <libavutil/dovi_meta.h>
}

#include <fstream>
#include <iterator>

#include "../media_fixture.h"
#include "media/color/color_conversion.h"
#include "media/color/picture_kind.h"
#include "oasis/core/error.h"
#include "support/files.h"

namespace oasis::media {
namespace {

class Hdr : public MediaTest {
 protected:
  static constexpr const char* kTags =
      " -vf setparams=color_primaries=bt2020:colorspace=bt2020nc:range=tv:color_trc=";

  /// Writes two frames tagged with `transfer`, in the pixel format `format`. `more` is the encoder
  /// and its options.
  std::string clip(const std::string& name, const std::string& transfer,
                   const std::string& format = "yuv420p10le", const std::string& more = "ffv1") {
    return make(name, "-f lavfi -i testsrc2=s=96x64:r=10,format=" + format + " -frames:v 2" +
                          kTags + transfer + " -c:v " + more);
  }

  static VideoInfo info_of(const std::string& path) {
    ReaderOptions options;
    options.allow_hdr = true;
    return VideoReader::open(path, options)->info();
  }
};

class HdrContainers : public Hdr, public ::testing::WithParamInterface<const char*> {};

TEST_P(HdrContainers, KeepColoursScreenAndLightLevels) {
  const std::string graded =
      clip("graded.mp4", "smpte2084", "yuv420p10le",
           "libx265 -x265-params 'log-level=none:max-cll=1234,321:master-display="
           "G(13250,34500)B(7500,3000)R(34000,16000)WP(15635,16450)L(40000000,50)'");
  const ColorInfo color = info_of(graded).color;
  ASSERT_TRUE(color.mastering && color.light_level);
  EXPECT_EQ(color.mastering->chromaticities,
            (std::array<int, 8>{34000, 16000, 13250, 34500, 7500, 3000, 15635, 16450}));
  EXPECT_EQ(color.mastering->max_luminance, 40000000);
  EXPECT_EQ(color.mastering->min_luminance, 50);
  EXPECT_EQ(color.light_level->brightest_pixel, 1234);
  EXPECT_EQ(color.light_level->brightest_frame, 321);

  const std::string out = at(std::string("out") + GetParam());
  copy(graded, out);
  EXPECT_EQ(info_of(out).color, color);
  EXPECT_EQ(info_of(out).bit_depth, 10);
  const std::string stated = run(test::forked("ffprobe -v error -show_streams ") + out);
  EXPECT_NE(stated.find("max_content=1234"), std::string::npos) << "not in the container";
  EXPECT_NE(stated.find("Mastering display metadata"), std::string::npos);
}

INSTANTIATE_TEST_SUITE_P(Names, HdrContainers, ::testing::Values(".mp4", ".mov", ".mkv", ".webm"),
                         [](const auto& tested) { return std::string(tested.param).substr(1); });

TEST_F(Hdr, HasTenBitsWithEveryCodec) {
  const std::string shallow = clip("shallow.mkv", "arib-std-b67", "yuv420p");
  for (const std::string codec : {"", "h264", "hevc", "hevc10", "vp9", "ffv1"}) {
    WriterOptions options;
    options.codec = codec;
    const std::string out = at("out-" + codec + ".mkv");
    copy(shallow, out, options);
    EXPECT_EQ(info_of(out).bit_depth, 10) << codec;
    EXPECT_EQ(info_of(out).color, info_of(shallow).color) << codec;
  }
}

TEST_F(Hdr, IsRefusedWhereACodecHasEightBits) {
  const std::string source = clip("source.mkv", "smpte2084");
  WriterOptions options;
  options.codec = "h264_nvenc";
  try {
    copy(source, at("out.mkv"), options);
    ADD_FAILURE() << "no error";
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ExitCode::usage);
    const std::string what = error.what();
    // Debian's FFmpeg has this encoder. Other builds report that it is not available.
    EXPECT_TRUE(what.find("--sdr") != std::string::npos ||
                what.find("not available") != std::string::npos)
        << what;
  }
}

TEST_F(Hdr, IsMarkedInPng) {
  const std::string source = clip("source.mkv", "smpte2084", "yuv420p");
  copy(source, at("frames"));
  const std::string png = test::read_file(at("frames/000001.png"));
  // The expected cICP chunk: BT.2020, PQ, RGB, full range, and the CRC as computed by zlib.
  const std::string mark =
      std::string("\0\0\0\x04", 4) + "cICP" + std::string("\x09\x10\0\x01\x4d\x23\x23\xfe", 8);
  EXPECT_NE(png.find(mark), std::string::npos);
  EXPECT_EQ(png[24], 16);  // the bit depth in the PNG header
}

TEST_F(Hdr, RgbBecomesBt2020AndNotBt709) {
  const std::string source = clip("rgb.mkv", "smpte2084", "gbrp10le");
  copy(source, at("out.mp4"));
  const ColorInfo color = info_of(at("out.mp4")).color;
  EXPECT_EQ(color.matrix, 9);
  EXPECT_EQ(color.primaries, 9);
  EXPECT_EQ(color.transfer, 16);
}

TEST_F(Hdr, WithoutAMatrixIsTakenForBt2020) {
  const std::string source =
      make("bare.mkv",
           "-f lavfi -i testsrc2=s=96x64,format=yuv420p10le -frames:v 1 -c:v ffv1 "
           "-vf setparams=color_trc=arib-std-b67");
  const ColorInfo color = info_of(source).color;
  EXPECT_EQ(color.matrix, 9);
  EXPECT_EQ(color.primaries, 9);
}

FrameHandle dolby_frame(int colour_space) {
  FrameHandle av_frame = new_picture(AV_PIX_FMT_YUV420P10LE, 64, 64);
  av_frame->color_trc = AVCOL_TRC_ARIB_STD_B67;
  av_frame->colorspace = AVCOL_SPC_BT2020_NCL;
  std::size_t size = 0;
  AVDOVIMetadata* data = av_dovi_metadata_alloc(&size);
  av_dovi_get_color(data)->signal_color_space = static_cast<std::uint8_t>(colour_space);
  av_frame_new_side_data_from_buf(
      av_frame.get(), AV_FRAME_DATA_DOVI_METADATA,
      av_buffer_create(reinterpret_cast<std::uint8_t*>(data), size, nullptr, nullptr, 0));
  return av_frame;
}

TEST_F(Hdr, TellsOfDolbyVisionThatIsLost) {
  const ColorInfo color = picture_kind(*dolby_frame(0), {}).color;
  EXPECT_EQ(color.matrix, 9);
  EXPECT_EQ(color.scene_data, "Dolby Vision");
  VideoInfo info;
  info.color = color;
  const auto writer = VideoWriter::create(at("out.mp4"), {}, info, 64, 64);
  ASSERT_EQ(writer->warnings().size(), 1U);
  EXPECT_NE(writer->warnings()[0].find("Dolby Vision"), std::string::npos);
}

/// Dolby Vision profile 5 uses its own colour space, which would come out green and violet.
TEST_F(Hdr, RefusesDolbyVisionWithoutAPlainPicture) {
  const FrameHandle av_frame = dolby_frame(2);
  av_frame->colorspace = static_cast<AVColorSpace>(picture_kind(*av_frame, {}).color.matrix);
  Frame frame;
  try {
    ColorConverter().to_frame(*av_frame, frame);
    ADD_FAILURE() << "no error";
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ExitCode::unreadable_input);
    EXPECT_NE(std::string(error.what()).find("profile 5"), std::string::npos) << error.what();
  }
}

}  // namespace
}  // namespace oasis::media
