#pragma once

#include <filesystem>
#include <string>

#include "oasis/media/frame_range.h"

namespace oasis::media {

struct PrevailingAspect {
  Rational aspect;      ///< for `ReaderOptions::display_aspect`
  std::string warning;  ///< empty unless the ratio changes within the range
};

/// The display aspect ratio that most of a range has, in a file whose ratio changes. It is 0 for
/// all other inputs, and where the container overrides the bitstream. Throws what `RangedReader`
/// throws.
PrevailingAspect prevailing_aspect(const std::filesystem::path& input, ReaderOptions reading,
                                   const FrameRange& range);

}  // namespace oasis::media
