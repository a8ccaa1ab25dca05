#pragma once

#include <string>

#include "oasis/media/rational.h"

namespace oasis::media {

/// Reads the value of `--fps`: "24", "12.5" or "24000/1001". The usual abbreviations of NTSC rates,
/// such as 23.976 and 29.97, mean the exact fraction. Throws `Error` (`usage`).
Rational parse_frame_rate(const std::string& text);

/// Formats a frame rate as "24" or "24000/1001".
std::string frame_rate_text(const Rational& rate);

}  // namespace oasis::media
