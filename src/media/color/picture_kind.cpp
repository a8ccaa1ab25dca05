#include "media/color/picture_kind.h"

#include <algorithm>
#include <cstring>
#include <string_view>

#include "media/color/hdr_metadata.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

bool palette_has_alpha(const AVFrame& picture) {
  for (int i = 0; i < 256; ++i) {
    std::uint32_t entry = 0;
    std::memcpy(&entry, picture.data[1] + 4 * i, 4);
    // Entries that no pixel uses are often zero.
    if (entry != 0 && (entry >> 24) != 255) return true;
  }
  return false;
}

PixelLayout layout_of(const AVPixFmtDescriptor& descriptor) {
  if (is_rgb(descriptor)) return PixelLayout::rgb;
  if (is_gray(descriptor)) return PixelLayout::gray;
  if (descriptor.log2_chroma_w == 0 && descriptor.log2_chroma_h == 0) return PixelLayout::yuv444;
  if (descriptor.log2_chroma_w == 1 && descriptor.log2_chroma_h == 0) return PixelLayout::yuv422;
  return PixelLayout::yuv420;
}

}  // namespace

const AVPixFmtDescriptor& descriptor_of(const AVFrame& picture) {
  const auto* descriptor = av_pix_fmt_desc_get(static_cast<AVPixelFormat>(picture.format));
  if (descriptor == nullptr) {
    throw Error(ExitCode::unreadable_input, "the video has an unknown pixel format");
  }
  return *descriptor;
}

bool is_still_codec(AVCodecID codec) {
  return codec == AV_CODEC_ID_PNG || codec == AV_CODEC_ID_BMP || codec == AV_CODEC_ID_TIFF ||
         codec == AV_CODEC_ID_PGM || codec == AV_CODEC_ID_PAM || codec == AV_CODEC_ID_MJPEG ||
         codec == AV_CODEC_ID_GIF || codec == AV_CODEC_ID_JPEG2000 || codec == AV_CODEC_ID_WEBP;
}

bool is_palette(const AVPixFmtDescriptor& descriptor) {
  return (descriptor.flags & AV_PIX_FMT_FLAG_PAL) != 0;
}

bool is_rgb(const AVPixFmtDescriptor& descriptor) {
  return (descriptor.flags & (AV_PIX_FMT_FLAG_RGB | AV_PIX_FMT_FLAG_PAL)) != 0;
}

bool is_gray(const AVPixFmtDescriptor& descriptor) {
  return descriptor.nb_components < 3 && !is_palette(descriptor);
}

int sample_depth(const AVPixFmtDescriptor& descriptor) {
  const auto* components = descriptor.comp;
  if (is_palette(descriptor) || is_gray(descriptor)) return components[0].depth;
  return std::max({components[0].depth, components[1].depth, components[2].depth});
}

PictureKind picture_kind(const AVFrame& picture, const AVCodecParameters& parameters) {
  const AVPixFmtDescriptor& descriptor = descriptor_of(picture);
  PictureKind kind;
  kind.layout = layout_of(descriptor);
  kind.bit_depth = std::clamp(sample_depth(descriptor), 8, 16);
  kind.has_alpha = is_palette(descriptor) ? palette_has_alpha(picture)
                                          : (descriptor.flags & AV_PIX_FMT_FLAG_ALPHA) != 0;
  kind.chroma_location = picture.chroma_location != AVCHROMA_LOC_UNSPECIFIED
                             ? picture.chroma_location
                             : parameters.chroma_location;
  const auto pick = [](int first, int second) { return first != 2 ? first : second; };
  kind.color.primaries = pick(picture.color_primaries, parameters.color_primaries);
  kind.color.transfer = pick(picture.color_trc, parameters.color_trc);
  if (kind.color.is_hdr()) {
    if (kind.color.primaries == 2) kind.color.primaries = 9;  // BT.2100 has no others
    read_hdr_metadata(picture, kind.color);
  }
  const int range =
      picture.color_range != AVCOL_RANGE_UNSPECIFIED ? picture.color_range : parameters.color_range;
  if (kind.layout == PixelLayout::rgb) {
    kind.color.matrix = 0;
    // FFmpeg's scaler ignores a range tag on RGB, and so leaves wrong ones.
    kind.color.full_range = true;
    return kind;
  }
  kind.color.matrix =
      has_dolby_colors(picture) ? kDolbyMatrix : pick(picture.colorspace, parameters.color_space);
  const bool stated = kind.color.matrix != 2 && kind.color.matrix != 0 && kind.color.matrix != 3;
  if (!stated && kind.color.is_hdr()) {
    kind.color.matrix = 9;
  } else if (!stated) {
    const bool high = picture.height >= 720 || picture.width >= 1280;
    kind.color.matrix = high ? 1 : (picture.height == 576 || picture.height == 288 ? 5 : 6);
    kind.matrix_guessed = kind.layout != PixelLayout::gray;
  }
  if (std::string_view(descriptor.name).starts_with("yuvj")) {  // formats of full range
    kind.color.full_range = true;
  } else if (range == AVCOL_RANGE_UNSPECIFIED) {
    kind.color.full_range = kind.layout == PixelLayout::gray && is_still_codec(parameters.codec_id);
    kind.range_guessed = !is_still_codec(parameters.codec_id);
  } else {
    kind.color.full_range = range == AVCOL_RANGE_JPEG;
  }
  kind.color.guessed = kind.matrix_guessed || kind.range_guessed;
  return kind;
}

}  // namespace oasis::media
