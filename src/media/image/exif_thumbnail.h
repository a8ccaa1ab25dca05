#pragma once

#include <string>

namespace oasis::media {

/// Erases the thumbnail of EXIF data, whether JPEG or uncompressed, and the IFD that describes it.
/// All other values keep their offsets. Erased bytes at the end are cut off.
void erase_exif_thumbnail(std::string& exif);

}  // namespace oasis::media
