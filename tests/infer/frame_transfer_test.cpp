#include "infer/frame_transfer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "infer/native_upscaler.h"
#include "last_device.h"
#include "media/color/color_conversion.h"
#include "nearest_model.h"
#include "noise_video.h"
#include "oasis/core/error.h"

namespace oasis::infer {
namespace {

/// Converts an RGB frame to `format` with `ColorConverter`.
media::FrameHandle converted_frame(const media::Frame& frame, AVPixelFormat format, int matrix,
                                   bool full_range) {
  media::FrameHandle raster = media::new_picture(format, frame.width, frame.height);
  raster->colorspace = static_cast<AVColorSpace>(matrix);
  raster->color_range = full_range ? AVCOL_RANGE_JPEG : AVCOL_RANGE_MPEG;
  raster->chroma_location = matrix == 9 ? AVCHROMA_LOC_TOPLEFT : AVCHROMA_LOC_LEFT;
  media::ColorConverter().to_picture(frame, *raster);
  return raster;
}

at::Tensor yuv_codes(const std::optional<media::YuvImage>& image) {
  if (!image) return {};
  const media::YuvLayout& layout = image->layout;
  const at::Tensor codes =
      at::empty({layout.samples()}, layout.depth > 8 ? at::kUInt16 : at::kByte);
  media::pack_planes(*image, codes.mutable_data_ptr());
  return codes.to(at::kFloat) / (1 << layout.shift());
}

TEST(YuvTransfer, IsWithinOneCodeOfTheHostsConversionOnCpuAndGpu) {
  media::Frame frame = noise_video(1, 37, 33).front();
  for (float& value : frame.rgb) value = 2.4F * value - 0.7F;
  const at::Tensor rgb = at::from_blob(frame.rgb.data(), {3, 33, 37});
  for (const auto format :
       {AV_PIX_FMT_YUV420P, AV_PIX_FMT_NV12, AV_PIX_FMT_YUV420P10, AV_PIX_FMT_P010}) {
    for (const int matrix : {1, 4, 5, 6, 7, 9}) {
      for (const bool full_range : {false, true}) {
        const auto raster = converted_frame(frame, format, matrix, full_range);
        const auto image = media::yuv_image_of(*raster);
        if (!image) FAIL();
        media::Frame back;
        media::ColorConverter().to_frame(*raster, back);
        for (const c10::Device device : {c10::Device(at::kCPU), last_device()}) {
          SCOPED_TRACE(testing::Message() << "format " << format << ", matrix " << matrix
                                          << ", full range " << full_range << ", " << device);
          FrameTransfer transfer(device, image->layout);
          const at::Tensor seen = transfer.upload(pack({{}, image}, device)).cpu();
          EXPECT_LT((seen - at::from_blob(back.rgb.data(), {3, 33, 37})).abs().max().item<float>(),
                    1e-4);
          const media::NativeFrame made = transfer.download(rgb.to(device)).wait();
          EXPECT_LE((yuv_codes(made.yuv) - yuv_codes(image)).abs().max().item<float>(), 1);
        }
      }
    }
  }
}

TEST(YuvTransfer, DuplicatesAreUpscaledOnceAndFormatsMayChange) {
  const auto video = noise_video(2, 40, 32);
  const auto yuv = [&](std::size_t i, int matrix) {
    auto image = media::yuv_image_of(*converted_frame(video[i], AV_PIX_FMT_YUV420P, 1, false));
    if (image) image->layout.matrix = matrix;
    return media::NativeFrame{{}, image};
  };
  // The same YUV samples with a different colour matrix count as a different frame.
  const std::vector<media::NativeFrame> frames = {yuv(0, 1), yuv(0, 1),  yuv(1, 1),  yuv(1, 1),
                                                  yuv(1, 5), {video[0]}, {video[0]}, yuv(0, 1)};
  NearestModel network;
  network.frames_alone = true;
  SceneSettings scene = settings_of(1, 0, {});
  scene.stabilise = false;
  std::size_t next = 0;
  const auto read = [&](media::NativeFrame& native) {
    if (next == frames.size()) return false;
    native = frames[next];
    native.frame.pts = static_cast<std::int64_t>(next++);
    return true;
  };
  std::vector<at::Tensor> written;
  const auto write = [&](const media::NativeFrame& native) {
    EXPECT_EQ(native.frame.pts, static_cast<std::int64_t>(written.size()));
    written.push_back(yuv_codes(native.yuv));
  };
  upscale_native_frames(*make_scene_model(network, scene), read,
                        {media::YuvLayout{.width = 160, .height = 128}, write}, {});
  EXPECT_EQ(network.calls, 5);
  ASSERT_EQ(written.size(), frames.size());
  EXPECT_TRUE(written[0].equal(written[1]) && written[0].equal(written[7]));
  EXPECT_FALSE(written[3].equal(written[4]));
}

TEST(FrameChecksum, ThatIsNotFiniteStopsTheWriter) {
  FrameTransfer transfer(c10::kCPU, std::nullopt);
  const at::Tensor frame = at::zeros({3, 2, 2});
  EXPECT_NO_THROW(transfer.download(frame, frame.sum()).wait());
  EXPECT_THROW(transfer.download(frame, frame.sum() + std::nan("")).wait(), Error);
}

}  // namespace
}  // namespace oasis::infer
