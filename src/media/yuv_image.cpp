#include "media/yuv_image.h"

extern "C" {
#include <libavutil/imgutils.h>
}

#include <algorithm>
#include <new>
#include <utility>

#include "core/yuv_coding.h"
#include "media/av_handles.h"
#include "media/color/color_conversion.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

AVPixelFormat pixel_format_of(const YuvLayout& layout) {
  if (layout.semi_planar) return layout.depth > 8 ? AV_PIX_FMT_P010 : AV_PIX_FMT_NV12;
  return layout.depth > 8 ? AV_PIX_FMT_YUV420P10 : AV_PIX_FMT_YUV420P;
}

}  // namespace

std::optional<YuvLayout> yuv_layout_of(const AVFrame& frame) {
  constexpr int shortest_side = 32;
  const int format = frame.format == AV_PIX_FMT_YUVJ420P ? AV_PIX_FMT_YUV420P : frame.format;
  const YuvLayout layout{
      .width = frame.width,
      .height = frame.height,
      .depth = format == AV_PIX_FMT_YUV420P10 || format == AV_PIX_FMT_P010 ? 10 : 8,
      .matrix = frame.colorspace,
      .full_range = frame.color_range == AVCOL_RANGE_JPEG,
      .chroma_location = frame.chroma_location,
      .semi_planar = format == AV_PIX_FMT_NV12 || format == AV_PIX_FMT_P010};
  if (format != pixel_format_of(layout) || !luma_weights(layout.matrix) ||
      std::min(layout.width, layout.height) < shortest_side) {
    return std::nullopt;
  }
  return layout;
}

std::optional<YuvImage> yuv_image_of(const AVFrame& frame) {
  const auto layout = yuv_layout_of(frame);
  if (!layout) return std::nullopt;
  FrameHandle reference(av_frame_clone(&frame));
  if (!reference) throw std::bad_alloc();
  YuvImage image{*layout};
  std::copy_n(reference->data, image.planes.size(), image.planes.begin());
  std::copy_n(reference->linesize, image.strides.size(), image.strides.begin());
  image.owner = std::shared_ptr<const AVFrame>(std::move(reference));
  return image;
}

void convert_region(const YuvImage& image, int left, int top, int width, int height, Frame& rgb) {
  const FrameHandle part(av_frame_clone(static_cast<const AVFrame*>(image.owner.get())));
  if (!part) throw std::bad_alloc();
  part->crop_left = left;
  part->crop_top = top;
  part->crop_right = part->width - left - width;
  part->crop_bottom = part->height - top - height;
  if (av_frame_apply_cropping(part.get(), AV_FRAME_CROP_UNALIGNED) < 0) {
    throw Error("a region lies outside its frame");
  }
  ColorConverter().to_frame(*part, rgb);
}

void pack_planes(const YuvImage& image, void* packed) {
  const YuvLayout& layout = image.layout;
  const std::array<const std::uint8_t*, 4> planes{image.planes[0], image.planes[1], image.planes[2],
                                                  nullptr};
  const std::array<int, 4> strides{image.strides[0], image.strides[1], image.strides[2], 0};
  av_image_copy_to_buffer(static_cast<std::uint8_t*>(packed), static_cast<int>(layout.bytes()),
                          planes.data(), strides.data(), pixel_format_of(layout), layout.width,
                          layout.height, /*align=*/1);
}

YuvImage packed_image(const YuvLayout& layout, const void* packed,
                      std::shared_ptr<const void> owner) {
  std::array<std::uint8_t*, 4> planes{};
  std::array<int, 4> strides{};
  av_image_fill_arrays(planes.data(), strides.data(), static_cast<const std::uint8_t*>(packed),
                       pixel_format_of(layout), layout.width, layout.height, /*align=*/1);
  return {layout,
          {planes[0], planes[1], planes[2]},
          {strides[0], strides[1], strides[2]},
          std::move(owner)};
}

void lend_planes(const YuvImage& image, AVFrame& frame) {
  using Owner = std::shared_ptr<const void>;
  for (std::size_t i = 0; i < image.planes.size(); ++i) {
    frame.data[i] = const_cast<std::uint8_t*>(image.planes[i]);
    frame.linesize[i] = image.strides[i];
  }
  frame.format = pixel_format_of(image.layout);
  frame.width = image.layout.width;
  frame.height = image.layout.height;
  auto* const owner = new Owner(image.owner);
  frame.buf[0] = av_buffer_create(
      frame.data[0], static_cast<std::size_t>(image.layout.bytes() + kYuvPadding),
      [](void* held, std::uint8_t*) { delete static_cast<Owner*>(held); }, owner,
      AV_BUFFER_FLAG_READONLY);
  if (frame.buf[0] != nullptr) return;
  delete owner;
  throw std::bad_alloc();
}

}  // namespace oasis::media
