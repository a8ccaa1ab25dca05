#pragma once

#include <filesystem>
#include <string>

#include "media/image/print_resolution.h"
#include "oasis/media/frame.h"

namespace oasis::media {

/// A decoded still image with its metadata.
struct Photo {
  Frame picture;  ///< upright; transparent pixels take the surrounding colours
  Frame alpha;    ///< opacity in [0, 1], in three equal planes; empty if the image is opaque
  int bit_depth = 8;
  bool gray = false;
  int chroma_width = 1;  ///< the horizontal chroma subsampling factor
  int chroma_height = 1;
  std::string icc;       ///< the ICC profile of the pixel values; empty means sRGB
  std::string exif;      ///< as in `PictureHeader`, for the image as it was stored
  bool damaged = false;  ///< whether part of the image could not be decoded
  PrintResolution resolution = {};
};

/// Reads HEIC, AVIF and every image format that FFmpeg decodes. With `as_frame`, the colours and
/// alpha are returned as stored, whatever their `AlphaKind`, and HDR is accepted unconverted.
/// Throws `Error` (`unreadable_input`).
Photo read_photo(const std::filesystem::path& path, bool as_frame = false);

/// Returns only the `Photo::icc` of an image file. Throws `Error` (`unreadable_input`).
std::string read_icc_profile(const std::filesystem::path& path);

/// For a file that FFmpeg could not read: a sentence that names its unsupported image format and a
/// remedy. Empty if the format is not the cause.
std::string explain_unread(const std::filesystem::path& path);

}  // namespace oasis::media
