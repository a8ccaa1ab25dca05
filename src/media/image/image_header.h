#pragma once

#include <filesystem>
#include <string>

#include "media/image/print_resolution.h"
#include "media/orientation.h"

namespace oasis::media {

/// The properties of an image file, read from its header without decoding the pixels.
struct PictureHeader {
  int width = 0;  ///< as stored; 0: not known
  int height = 0;
  Orientation orientation;     ///< to be applied
  bool has_exif = false;       ///< camera metadata is present
  std::string exif;            ///< a TIFF structure; empty for TIFF, HEIC and AVIF files
  bool animated = false;       ///< holds several images, as APNG and WebP can
  bool tiled = false;          ///< a TIFF in tiles, of which FFmpeg makes wrong pixels
  PrintResolution resolution;  ///< as stored; of JFIF, PNG, TIFF and BMP
};

/// Of PNG, JPEG, WebP, TIFF, BMP, PNM, HEIC and AVIF.
PictureHeader read_picture_header(const std::filesystem::path& path);

/// Why the image is refused if its header states more pixels than the limit; otherwise empty.
std::string explain_oversized(const std::filesystem::path& path, const PictureHeader& header);

}  // namespace oasis::media
