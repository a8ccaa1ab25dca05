#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "media/orientation.h"

/// EXIF data are edited in place. libexif is not used because it rewrites the data, which moves the
/// maker note and breaks its internal offsets for vendors that libexif does not know, such as Sony.
namespace oasis::media {

/// The most EXIF data that a JPEG file holds, in bytes: one segment, less its 6-byte identifier.
inline constexpr std::size_t kLargestJpegExif = 65527;

/// The numeric value of a tag in the first IFD of EXIF data, or else `absent`. The data are a
/// TIFF structure (https://www.cipa.jp/std/documents/download_e.html?DC-008-Translation-2023-E).
std::uint32_t exif_number(std::string_view exif, std::uint32_t tag, std::uint32_t absent = 0);

/// Returns the bytes of a TIFF file at an offset, and fewer than `count` at its end.
using ReadBytes = std::function<std::string(std::size_t offset, std::size_t count)>;

/// Like `exif_number`, for the last value of a tag that holds a list. A list of more than four
/// bytes lies outside the IFD, and is fetched with `read`.
std::uint32_t exif_last_number(std::string_view exif, std::uint32_t tag, std::uint32_t absent,
                               const ReadBytes& read);

/// Returns the rotation and mirroring that make the image upright.
Orientation exif_orientation(std::string_view exif);

/// Updates EXIF data for an image that was rotated upright and resized. Erases the thumbnail and
/// keeps everything else. Returns an empty string if the data are damaged.
std::string upright_exif(std::string exif, int width, int height);

}  // namespace oasis::media
