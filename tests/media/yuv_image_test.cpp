#include "media/yuv_image.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "media/av_handles.h"
#include "media/color/cell_means.h"
#include "media/color/color_conversion.h"
#include "media/native_frames.h"
#include "media/scene_cut.h"
#include "media_fixture.h"
#include "oasis/core/error.h"
#include "support/forked.h"

namespace oasis::media {
namespace {

class YuvFrames : public MediaTest {
 protected:
  std::string clip(const std::string& name, const std::string& options) {
    return make(name, "-f lavfi -i testsrc2=size=64x48:rate=25 -frames:v 4 " + options);
  }

  static std::vector<NativeFrame> native_frames(const std::string& path,
                                                const FrameRange& range = {}) {
    const auto reader = VideoReader::open(path);
    RangedReader ranged(*reader, range);
    const NativeSource next = native_source(*reader, ranged);
    std::vector<NativeFrame> frames;
    for (NativeFrame frame; next(frame); frame = {}) frames.push_back(frame);
    return frames;
  }

  static std::vector<std::uint8_t> bytes_of(const YuvImage& image) {
    std::vector<std::uint8_t> bytes(static_cast<std::size_t>(image.layout.bytes()));
    pack_planes(image, bytes.data());
    return bytes;
  }
};

TEST_F(YuvFrames, CellMeansAreThoseOfTheRgbFrame) {
  int variant = 0;
  for (const auto format :
       {AV_PIX_FMT_YUV420P, AV_PIX_FMT_NV12, AV_PIX_FMT_YUV420P10, AV_PIX_FMT_P010}) {
    for (const int matrix : {1, 4, 5, 6, 7, 9}) {
      ++variant;
      Frame noise, rgb;
      noise.resize(32 + 7 * (variant - 1), 32 + 3 * (variant % 5));
      std::uint32_t state = 1;
      for (float& value : noise.rgb) {
        state = state * 1664525 + 1013904223;
        value = static_cast<float>(state >> 8) / (1 << 24);
      }
      const FrameHandle av_frame = new_picture(format, noise.width, noise.height);
      av_frame->colorspace = static_cast<AVColorSpace>(matrix);
      av_frame->color_range = variant % 2 == 0 ? AVCOL_RANGE_JPEG : AVCOL_RANGE_MPEG;
      av_frame->chroma_location = static_cast<AVChromaLocation>(variant % 7);
      ColorConverter().to_picture(noise, *av_frame);
      ColorConverter().to_frame(*av_frame, rgb);
      const auto image = yuv_image_of(*av_frame);
      if (!image) FAIL() << "variant " << variant;
      const auto means = cell_means(*image, 32, 18), expected = cell_means(rgb, 32, 18);
      ASSERT_EQ(means.size(), expected.size());
      float worst = 0;
      for (std::size_t i = 0; i < means.size(); ++i) {
        worst = std::max(worst, std::abs(means[i] - expected[i]));
      }
      EXPECT_LT(worst, 1e-5) << "variant " << variant;
    }
  }
}

TEST_F(YuvFrames, SceneCutsAreThoseOfTheRgbFrames) {
  const std::string path =
      make("cuts.mkv",
           "-filter_complex 'testsrc2=size=96x64:d=0.2[a];smptebars=size=96x64:d=0.2[b];"
           "color=orange:size=96x64:d=0.2[c];[a][b][c]concat=3,format=yuv420p' -c:v ffv1");
  const auto reader = VideoReader::open(path);
  SceneCutDetector on_yuv, on_rgb;
  int cuts = 0;
  for (const NativeFrame& native : native_frames(path)) {
    Frame frame;
    ASSERT_TRUE(native.yuv && reader->next(frame));
    const auto cut = on_yuv.push(native);
    EXPECT_EQ(cut, on_rgb.push(frame));
    cuts += cut.value_or(false) ? 1 : 0;
  }
  EXPECT_EQ(cuts, 2);
}

TEST_F(YuvFrames, EveryFrameOfARangeIsTheDecodersOwn) {
  const std::string path = clip("in.mkv", "-pix_fmt yuv420p10le -c:v ffv1");
  const std::string raw = run(test::forked("ffmpeg -v error -i ") + path +
                              " -vf trim=start_frame=1 -vsync 0 "
                              "-f rawvideo -");
  for (const FrameRange& range : {parse_frame_range("1:"), parse_time_range("0.03-")}) {
    std::string read;
    for (const NativeFrame& native : native_frames(path, range)) {
      if (!native.yuv) FAIL();
      EXPECT_EQ(native.frame.rgb.empty(), !read.empty()) << "only the first one is converted";
      const auto bytes = bytes_of(*native.yuv);
      read.append(bytes.begin(), bytes.end());
    }
    EXPECT_TRUE(read == raw);
  }
}

TEST_F(YuvFrames, OtherFormatsAreReadAsRgb) {
  const std::vector<std::string> paths = {
      clip("422.mkv", "-pix_fmt yuv422p -c:v ffv1"),
      clip("12.mkv", "-pix_fmt yuv420p12le -c:v ffv1"),
      clip("ycgco.mkv", "-vf format=yuv420p,setparams=colorspace=ycgco -c:v ffv1"),
      clip("small.mkv", "-vf scale=30:18 -pix_fmt yuv420p -c:v ffv1")};
  for (const std::string& path : paths) {
    const auto frames = native_frames(path);
    ASSERT_EQ(frames.size(), 4U) << path;
    EXPECT_FALSE(frames.back().yuv) << path;
    EXPECT_FALSE(frames.back().frame.rgb.empty()) << path;
  }
}

TEST_F(YuvFrames, TheEncoderTakesPackedImagesAndReleasesThem) {
  const std::string path = clip("in.mkv", "-vf scale=65:47 -pix_fmt yuv420p -c:v ffv1");
  WriterOptions options;
  options.codec = "ffv1";
  auto writer =
      VideoWriter::create(at("out.mkv"), options, VideoReader::open(path)->info(), 65, 47);
  const NativeSink sink = native_sink(*writer);
  if (!sink.layout) FAIL();
  std::vector<std::weak_ptr<const void>> buffers;
  for (NativeFrame& native : native_frames(path)) {
    if (!native.yuv) FAIL();
    const auto bytes = std::make_shared<std::vector<std::uint8_t>>(bytes_of(*native.yuv));
    bytes->resize(bytes->size() + kYuvPadding);
    buffers.emplace_back(bytes);
    YuvLayout other = *sink.layout;
    other.full_range = !other.full_range;
    EXPECT_THROW(sink.write({native.frame, packed_image(other, bytes->data(), bytes)}), Error);
    sink.write({native.frame, packed_image(*sink.layout, bytes->data(), bytes)});
  }
  writer->finish();
  writer.reset();
  for (const auto& buffer : buffers) EXPECT_TRUE(buffer.expired());
  const auto decoded = [](const std::string& file) {
    return run(test::forked(fmt::format("ffmpeg -v error -i {} -f rawvideo -", file)));
  };
  EXPECT_TRUE(decoded(at("out.mkv")) == decoded(path));
}

TEST_F(YuvFrames, LentPlanesAreNotCopiedAndOutliveTheImage) {
  const YuvLayout layout{.width = 32, .height = 32};
  auto bytes = std::make_shared<std::vector<std::uint8_t>>(layout.bytes() + kYuvPadding);
  const std::weak_ptr<const void> buffer = bytes;
  FrameHandle av_frame = new_frame();
  lend_planes(packed_image(layout, bytes->data(), bytes), *av_frame);
  FrameHandle in_encoder(av_frame_clone(av_frame.get()));
  EXPECT_EQ(in_encoder->data[0], bytes->data());
  bytes.reset();
  av_frame.reset();
  EXPECT_FALSE(buffer.expired());
  in_encoder.reset();
  EXPECT_TRUE(buffer.expired());
}

}  // namespace
}  // namespace oasis::media
