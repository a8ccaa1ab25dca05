#pragma once

#include <filesystem>
#include <string>

#include "oasis/media/frame_range.h"

namespace oasis::media {

struct PrevailingAspect {
  Rational aspect;      ///< the value for `ReaderOptions::display_aspect`
  std::string warning;  ///< empty unless the ratio changes within the range
};

/// For a file whose display aspect ratio changes, returns the ratio that lasts longest in `range`.
/// The ratio is 0 for all other inputs, and if the container overrides the bitstream. Throws what
/// `RangedReader` throws.
PrevailingAspect prevailing_aspect(const std::filesystem::path& input, ReaderOptions reading,
                                   const FrameRange& range);

}  // namespace oasis::media
