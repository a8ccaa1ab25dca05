#include "media/image/alpha_kind.h"

namespace oasis::media {

AlphaKind tiff_alpha_kind(std::string_view tiff, const ReadBytes& read) {
  constexpr std::uint32_t extra_samples = 338, unspecified = 0, associated = 1, unassociated = 2;
  constexpr std::uint32_t photometric = 262, cmyk = 5;
  const std::uint32_t stated = exif_last_number(tiff, extra_samples, /*absent=*/unassociated, read);
  if (stated == unspecified) return AlphaKind::none;
  // In CMYK the inks are premultiplied, and so the RGB values that FFmpeg makes of them are not.
  const bool premultiplied = stated == associated && exif_number(tiff, photometric) != cmyk;
  return premultiplied ? AlphaKind::premultiplied : AlphaKind::straight;
}

}  // namespace oasis::media
