#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "media/orientation.h"

/// EXIF data are edited in place. libexif is not used: it writes the data anew, which moves the
/// maker note and breaks the offsets in those of vendors that it does not know, such as Sony.
namespace oasis::media {

/// What a tag in the first directory of EXIF data says, a TIFF structure
/// (https://www.cipa.jp/std/documents/download_e.html?DC-008-Translation-2023-E); 0: it has none.
std::uint32_t exif_number(std::string_view exif, std::uint32_t tag);

/// How the image is to be turned.
Orientation exif_orientation(std::string_view exif);

/// The same data for an image that has been turned upright and has another size: without the small
/// image of the old one, and all else as it was.
std::string upright_exif(std::string exif, int width, int height);

}  // namespace oasis::media
