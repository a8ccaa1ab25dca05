#include "media/image/photo_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "media/color/color_conversion.h"
#include "media/color/icc_profile.h"
#include "media/color/picture_kind.h"
#include "media/image/alpha.h"
#include "media/image/heif_reader.h"
#include "media/image/image_header.h"
#include "media/image/undeveloped.h"
#include "media/stored_bytes.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

/// A decoded image with the metadata from its file.
struct Stored {
  FrameHandle image;
  PictureKind kind;
  Orientation orientation = {};  ///< the transform that makes the image upright
  std::string exif = {};
  PrintResolution resolution = {};
  AlphaKind alpha_kind = AlphaKind::straight;
};

Stored decode_file(const std::filesystem::path& path, bool strict) {
  const InputHandle file = open_input(path.string());
  const int index = default_video_stream(*file);
  if (index < 0) return {};
  const AVStream& stream = *file->streams[index];
  FrameHandle image = decode_first(*file, stream, strict);
  if (!image) return {};
  PictureHeader header = read_picture_header(path);
  if (header.tiled) return {};
  const PictureKind kind = picture_kind(*image, *stream.codecpar);
  return {std::move(image), kind, header.orientation, std::move(header.exif), header.resolution,
          header.alpha_kind};
}

/// Throws `Error` with the cause that `explain_unread` finds, or else with `reason`.
[[noreturn]] void fail(const std::filesystem::path& path, const std::string& reason) {
  const std::string known = explain_unread(path);
  throw Error(ExitCode::unreadable_input, known.empty() ? reason : known);
}

Stored decode(const std::filesystem::path& path, bool& damaged) {
  const std::string oversized = explain_oversized(path, read_picture_header(path));
  if (!oversized.empty()) throw Error(ExitCode::unreadable_input, oversized);
  if (!heif_kind(path).empty()) {
    HeifImage heif = read_heif(path);
    const PictureKind kind = picture_kind(*heif.image, AVCodecParameters{});
    return {std::move(heif.image), kind, {}, std::move(heif.exif)};
  }
  Stored stored;
  try {
    stored = decode_file(path, true);
    damaged = !stored.image;
    if (damaged) stored = decode_file(path, false);
  } catch (const Error& error) {
    fail(path, error.what());
  }
  if (!stored.image) {
    fail(path, fmt::format("{} has no decodable image; it is damaged or empty", path.string()));
  }
  return stored;
}

/// Rejects HDR images, whose values would otherwise be written as if they were SDR.
void refuse_hdr(const std::filesystem::path& path, const ColorInfo& color) {
  if (!color.is_hdr()) return;
  throw Error(
      ExitCode::unreadable_input,
      fmt::format(
          "{} is an HDR image, which a batch of photos cannot include: upscale it by itself",
          path.string()));
}

/// Returns the embedded ICC profile, or nothing if it does not match the decoded layout (gray or
/// RGB). For a colour image without a profile, builds one from the tagged primaries and transfer
/// function.
std::string read_profile(const AVFrame& image, const PictureKind& kind) {
  const bool gray = kind.layout == PixelLayout::gray;
  const AVFrameSideData* data = av_frame_get_side_data(&image, AV_FRAME_DATA_ICC_PROFILE);
  if (data == nullptr) {
    return gray ? std::string() : make_icc_profile(kind.color.primaries, kind.color.transfer);
  }
  std::string profile(reinterpret_cast<const char*>(data->data), data->size);
  return (gray ? is_gray_profile(profile) : is_rgb_profile(profile)) ? profile : std::string();
}

void set_tags(const PictureKind& kind, AVFrame& image) {
  // Untagged images use JPEG's matrix (BT.601), whatever their size.
  image.colorspace =
      kind.matrix_guessed ? AVCOL_SPC_SMPTE170M : static_cast<AVColorSpace>(kind.color.matrix);
  image.color_range = kind.color.full_range ? AVCOL_RANGE_JPEG : AVCOL_RANGE_MPEG;
  image.chroma_location = static_cast<AVChromaLocation>(kind.chroma_location);
}

}  // namespace

Photo read_photo(const std::filesystem::path& path, bool as_frame) {
  Photo photo;
  auto [image, kind, orientation, exif, resolution, alpha_kind] = decode(path, photo.damaged);
  if (!as_frame) refuse_hdr(path, kind.color);
  photo.bit_depth = kind.bit_depth > 8 ? 16 : 8;
  photo.gray = kind.layout == PixelLayout::gray;
  photo.chroma_width = 1 << descriptor_of(*image).log2_chroma_w;
  photo.chroma_height = 1 << descriptor_of(*image).log2_chroma_h;
  photo.icc = read_profile(*image, kind);
  photo.exif = std::move(exif);
  if (orientation.transposed) std::swap(resolution.x, resolution.y);
  photo.resolution = resolution;
  set_tags(kind, *image);
  ColorConverter().to_frame(*image, photo.picture);
  const bool reads_alpha = as_frame || alpha_kind != AlphaKind::none;
  const std::vector<float> alpha = reads_alpha ? read_alpha(*image) : std::vector<float>();
  if (!alpha.empty()) {
    if (!as_frame && alpha_kind == AlphaKind::premultiplied) unpremultiply(photo.picture, alpha);
    if (!as_frame) spread_colors(photo.picture, alpha);
    photo.alpha.resize(image->width, image->height);
    for (int i = 0; i < 3; ++i) std::copy(alpha.begin(), alpha.end(), photo.alpha.plane(i));
  }
  Frame scratch;
  turn_upright(orientation, photo.picture, scratch);
  if (!alpha.empty()) turn_upright(orientation, photo.alpha, scratch);
  return photo;
}

std::string read_icc_profile(const std::filesystem::path& path) {
  bool damaged = false;
  const Stored stored = decode(path, damaged);
  return read_profile(*stored.image, stored.kind);
}

std::string explain_unread(const std::filesystem::path& path) {
  if (std::string reason = explain_undeveloped(path); !reason.empty()) return reason;
  const PictureHeader header = read_picture_header(path);
  if (std::string oversized = explain_oversized(path, header); !oversized.empty()) return oversized;
  if (const std::string kind = heif_kind(path); !kind.empty()) {
    return fmt::format(
        "{} is an image in {} that is damaged or that this FFmpeg ({}) cannot decode: convert it "
        "to PNG first, as oasis-infer IN OUT.png does",
        path.string(), kind, av_version_info());
  }
  const std::string start = first_bytes(path, 4);
  if (header.tiled || start == std::string("II+\0", 4) || start == std::string("MM\0+", 4)) {
    return fmt::format("{} is a {}, which FFmpeg cannot decode: convert it to PNG first",
                       path.string(), header.tiled ? "tiled TIFF" : "BigTIFF");
  }
  if (header.too_many_channels) {
    return fmt::format(
        "{} is a TIFF with several extra channels, which is not supported: save it with at most "
        "one alpha channel, or convert it to PNG first",
        path.string());
  }
  if (!header.animated) return {};
  return fmt::format(
      "{} is an animated image, which this FFmpeg ({}) cannot decode: convert it to a GIF or a "
      "video first",
      path.string(), av_version_info());
}

}  // namespace oasis::media
