#pragma once

#include <cstdint>
#include <string_view>

#include "media/image/exif.h"

namespace oasis::media {

/// The meaning of the channel that FFmpeg decodes as alpha.
enum class AlphaKind : std::uint8_t {
  straight,
  premultiplied,  ///< The colours are already multiplied by it, as if composited on black.
  none,           ///< It holds other data, such as a saved selection, and the image is opaque.
};

/// Returns what the ExtraSamples tag of a TIFF's first directory states about the last sample
/// (TIFF 6.0, section 18). Without that tag, alpha is straight.
AlphaKind tiff_alpha_kind(std::string_view tiff, const ReadBytes& read);

}  // namespace oasis::media
