// Compares the three implementations of the YUV conversions with media::ColorConverter (zimg).
#include "frame_ops/color/yuv420.h"

#include <ATen/ATen.h>
#include <ATen/Parallel.h>
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cmath>
#include <cstdint>
#include <utility>

#include "emulated.h"
#include "frame_ops/color/yuv420_paths.h"
#include "frame_ops/custom_kernels.h"
#include "media/color/color_conversion.h"
#include "oasis/core/error.h"

namespace oasis::frame_ops {
namespace {

/// An AVFrame, whose rows are padded, and views of its planes.
struct YuvFrame {
  YuvFrame(const YuvFormat& format, int width, int height) : frame(media::new_frame()) {
    frame->format = format.depth == 8    ? AV_PIX_FMT_YUV420P
                    : format.depth == 10 ? AV_PIX_FMT_YUV420P10
                                         : AV_PIX_FMT_YUV420P12;
    frame->width = width;
    frame->height = height;
    frame->colorspace = static_cast<AVColorSpace>(format.matrix);
    frame->color_range = format.full_range ? AVCOL_RANGE_JPEG : AVCOL_RANGE_MPEG;
    frame->chroma_location = static_cast<AVChromaLocation>(format.chroma_location);
    EXPECT_EQ(av_frame_get_buffer(frame.get(), 0), 0);
    const auto plane = [&](int index, int rows, int columns) {
      const int bytes = format.depth == 8 ? 1 : 2;
      return at::from_blob(frame->data[index], {rows, columns}, {frame->linesize[index] / bytes, 1},
                           bytes == 1 ? at::kByte : at::kShort)
          .random_(0, 1 << format.depth);
    };
    planes = {plane(0, height, width), plane(1, (height + 1) / 2, (width + 1) / 2),
              plane(2, (height + 1) / 2, (width + 1) / 2)};
  }

  media::FrameHandle frame;
  YuvPlanes planes;
};

at::Tensor all_codes(const YuvPlanes& planes) {
  return at::cat({planes.y.flatten(), planes.u.flatten(), planes.v.flatten()}).to(at::kFloat);
}

/// Compares with zimg on noise, the hardest input: any difference in filter taps, chroma siting or
/// edge handling changes the result by many code values.
void expect_as_zimg(const YuvFormat& format, int width, int height) {
  SCOPED_TRACE(fmt::format("matrix {}, full range {}, {} bits, location {}, {}x{}", format.matrix,
                           format.full_range, format.depth, format.chroma_location, width, height));
  const kernels::YuvCoefficients coefficients = yuv_coefficients(format);
  const YuvFrame reference(format, width, height);
  const YuvPlanes& in = reference.planes;
  media::Frame frame;
  media::ColorConverter().to_frame(*reference.frame, frame);
  const at::Tensor rgb = at::from_blob(frame.rgb.data(), {3, height, width}, at::kFloat);
  const auto rgb_error = [&](const at::Tensor& found) {
    return (found - rgb).abs().max().item<double>() * coefficients.top;
  };
  EXPECT_LT(rgb_error(yuv_to_rgb(in, format)), 0.02);
  EXPECT_LT(rgb_error(emulated(try_yuv_to_rgb, in, coefficients)), 0.02);
  const YuvPlanes as_floats{in.y.to(at::kFloat), in.u.to(at::kFloat), in.v.to(at::kFloat)};
  EXPECT_LT(rgb_error(yuv_to_rgb_by_operators(as_floats, coefficients)), 0.02);

  rgb.uniform_(-0.4, 1.4);
  media::ColorConverter().to_picture(frame, *reference.frame);
  const at::Tensor expected = all_codes(reference.planes);
  const auto expect_codes = [&](const char* path, const YuvPlanes& found) {
    const at::Tensor errors = (all_codes(found).round() - expected).abs();
    EXPECT_LE(errors.max().item<double>(), 1) << path;
    EXPECT_LE(errors.sum().item<double>(), 2 + 0.003 * static_cast<double>(errors.numel()))
        << path << ": only ties may round differently";
  };
  const YuvFrame on_cpu(format, width, height), by_kernel(format, width, height);
  rgb_to_yuv(rgb, format, on_cpu.planes);
  expect_codes("CPU", on_cpu.planes);
  emulated(try_rgb_to_yuv, rgb, coefficients, by_kernel.planes);
  expect_codes("kernel", by_kernel.planes);
  expect_codes("operators", rgb_to_yuv_by_operators(rgb, coefficients));
}

TEST(Yuv420, EqualsZimgForEachMatrixRangeAndDepth) {
  at::manual_seed(1);
  for (const int matrix : {1, 4, 5, 6, 7, 9}) {
    for (const bool full_range : {false, true}) {
      for (const int depth : {8, 10, 12}) expect_as_zimg({matrix, full_range, depth, 0}, 21, 16);
    }
  }
}

TEST(Yuv420, EqualsZimgForEachChromaLocationAndSize) {
  at::manual_seed(2);
  for (int location = 0; location <= 6; ++location) {
    for (const auto& [width, height] : {std::pair{1, 1}, {2, 7}, {14, 15}, {18, 17}, {67, 20}}) {
      expect_as_zimg({1, false, location % 2 == 0 ? 8 : 10, location}, width, height);
    }
  }
  expect_as_zimg({}, 261, 35);
}

TEST(Yuv420, TakesInterleavedChromaAndCroppedRgb) {
  const YuvFormat format;
  const at::Tensor rgb = at::rand({3, 20, 40}).narrow(1, 1, 18).narrow(2, 3, 34);
  const YuvFrame planar(format, 34, 18);
  rgb_to_yuv(rgb.contiguous(), format, planar.planes);
  const at::Tensor back = yuv_to_rgb(planar.planes, format);
  for (const bool by_kernel : {false, true}) {
    const at::Tensor chroma = at::zeros({9, 17, 2}, at::kByte);
    const YuvPlanes nv12{at::zeros({18, 34}, at::kByte), chroma.select(2, 0), chroma.select(2, 1)};
    const kernels::YuvCoefficients coefficients = yuv_coefficients(format);
    if (by_kernel) {
      emulated(try_rgb_to_yuv, rgb, coefficients, nv12);
    } else {
      rgb_to_yuv(rgb, format, nv12);
    }
    EXPECT_LE((all_codes(nv12) - all_codes(planar.planes)).abs().max().item<double>(), 1);
    const at::Tensor found =
        by_kernel ? emulated(try_yuv_to_rgb, nv12, coefficients) : yuv_to_rgb(nv12, format);
    EXPECT_LT((found - back).abs().max().item<double>(), 4.0 / 255);
  }
}

TEST(Yuv420, IsTheSameWithAnyNumberOfThreads) {
  const at::Tensor rgb = at::rand({3, 151, 37});
  const YuvFrame alone({}, 37, 151), together({}, 37, 151);
  const int before = at::get_num_threads();
  at::set_num_threads(1);
  rgb_to_yuv(rgb, {}, alone.planes);
  const at::Tensor back = yuv_to_rgb(alone.planes, {});
  at::set_num_threads(3);
  rgb_to_yuv(rgb, {}, together.planes);
  EXPECT_TRUE(all_codes(together.planes).equal(all_codes(alone.planes)));
  EXPECT_TRUE(yuv_to_rgb(alone.planes, {}).equal(back));
  at::set_num_threads(before);
}

TEST(Yuv420, NanGivesCodeZero) {
  const at::Tensor rgb = at::full({3, 4, 40}, std::nan(""), at::kFloat);
  const YuvFrame on_cpu({}, 40, 4), by_kernel({}, 40, 4);
  rgb_to_yuv(rgb, {}, on_cpu.planes);
  emulated(try_rgb_to_yuv, rgb, yuv_coefficients({}), by_kernel.planes);
  for (const YuvPlanes& planes :
       {on_cpu.planes, by_kernel.planes, rgb_to_yuv_by_operators(rgb, yuv_coefficients({}))}) {
    EXPECT_EQ(all_codes(planes).abs().max().item<double>(), 0);
  }
}

TEST(Yuv420, RefusesOtherFormatsAndPlanes) {
  const YuvFrame frame({}, 6, 4);
  const YuvPlanes& planes = frame.planes;
  for (const YuvFormat& format : {YuvFormat{.matrix = 10}, YuvFormat{.matrix = 2},
                                  YuvFormat{.depth = 16}, YuvFormat{.chroma_location = 7}}) {
    EXPECT_FALSE(is_convertible(format));
    EXPECT_THROW(yuv_to_rgb(planes, format), Error);
  }
  EXPECT_THROW(yuv_to_rgb(planes, {.depth = 10}), Error);
  EXPECT_THROW(yuv_to_rgb({planes.y, planes.u, planes.y}, {}), Error);
  EXPECT_THROW(yuv_to_rgb({}, {}), Error);
  EXPECT_THROW(rgb_to_yuv(at::zeros({3, 4, 7}), {}, planes), Error);
}

}  // namespace
}  // namespace oasis::frame_ops
