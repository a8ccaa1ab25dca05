#pragma once

#include <filesystem>
#include <string>

#include "media/image/print_resolution.h"
#include "oasis/media/frame.h"

namespace oasis::media {

/// An image that stands by itself, with what its file says of it.
struct Photo {
  Frame picture;  ///< upright; what cannot be seen continues the colours around it
  Frame alpha;    ///< how opaque it is, 0 to 1, in three equal planes; 0x0: all of it
  int bit_depth = 8;
  bool gray = false;
  int chroma_width = 1;  ///< pixels that share a sample of colour
  int chroma_height = 1;
  std::string icc;       ///< the colour profile that the values are of; empty: sRGB
  std::string exif;      ///< as in `PictureHeader`, for the image as it was stored
  bool damaged = false;  ///< a part could not be decoded
  PrintResolution resolution = {};
};

/// Reads HEIC, AVIF, and whatever image FFmpeg reads. Of a video's frames what cannot be seen
/// stays as it is, and HDR is taken as it comes. Throws `Error` (`unreadable_input`).
Photo read_photo(const std::filesystem::path& path, bool as_frame = false);

/// `Photo::icc` alone. Throws `Error` (`unreadable_input`).
std::string read_icc_profile(const std::filesystem::path& path);

/// Of a file that FFmpeg could not read: the kind of image it is, if that is the cause, and what
/// to do, as a sentence; else empty.
std::string explain_unread(const std::filesystem::path& path);

}  // namespace oasis::media
