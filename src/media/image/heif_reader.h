#pragma once

#include <filesystem>
#include <string>

#include "media/av_handles.h"
#include "media/image/image_header.h"

namespace oasis::media {

/// Returns "HEIC" or "AVIF" if the file's first bytes identify it as one, else an empty string.
std::string heif_kind(const std::filesystem::path& path);

/// Fills in `header` as `read_picture_header` does. A corrupt file yields no information.
void read_heif_header(const std::filesystem::path& path, PictureHeader& header);

/// A HEIC or AVIF image as RGB or grayscale, with tiles, crops and rotations applied. Its color
/// tags are set, and its ICC profile is side data.
struct HeifImage {
  FrameHandle image;
  std::string exif;  ///< as in `PictureHeader`
};

/// Throws `Error` (`unreadable_input`).
HeifImage read_heif(const std::filesystem::path& path);

}  // namespace oasis::media
