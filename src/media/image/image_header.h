#pragma once

#include <filesystem>
#include <string>

#include "media/image/alpha_kind.h"
#include "media/image/print_resolution.h"
#include "media/orientation.h"
#include "oasis/media/rational.h"

namespace oasis::media {

/// The properties of an image file, read from its header without decoding the pixels.
struct PictureHeader {
  int width = 0;  ///< before `orientation` is applied; 0 if unknown
  int height = 0;
  Orientation orientation;  ///< the transform that makes the image upright
  bool has_exif = false;    ///< camera metadata is present
  std::string exif;         ///< a TIFF structure; empty for TIFF, HEIC and AVIF files
  bool animated = false;    ///< holds several images, as APNG, WebP and AVIF can
  bool tiled = false;       ///< a tiled TIFF, which FFmpeg decodes incorrectly
  /// A TIFF with more channels than FFmpeg decodes: over four, or over five in CMYK.
  bool too_many_channels = false;
  AlphaKind alpha_kind = AlphaKind::straight;
  /// The print resolution before `orientation` is applied; read from JFIF, PNG, TIFF and BMP.
  PrintResolution resolution;
  Rational sample_aspect{1, 1};  ///< before `orientation`; a JFIF or PNG density without a unit

  Rational upright_aspect() const {
    return orientation.transposed ? Rational{sample_aspect.den, sample_aspect.num} : sample_aspect;
  }
};

/// Reads the header of a PNG, JPEG, WebP, TIFF, BMP, PNM, HEIC or AVIF file.
PictureHeader read_picture_header(const std::filesystem::path& path);

/// Returns an error message if the header states more pixels than the limit, else an empty string.
std::string explain_oversized(const std::filesystem::path& path, const PictureHeader& header);

}  // namespace oasis::media
