#pragma once

#include <string>

#include "oasis/media/rational.h"

namespace oasis::media {

/// The longest side that hardware H.264 decoders and NVENC's H.264 encoder accept.
inline constexpr int kLargestH264Side = 4096;

/// A warning for a video that many players will refuse: it exceeds level 6.2 of its codec, or is
/// H.264 above `kLargestH264Side`. Empty otherwise. `codec` is as in `WriterOptions::codec`.
std::string playback_warning(const std::string& codec, int width, int height,
                             const Rational& frame_rate);

/// Returns advice for an encoder that failed to open, if its size limit or a missing GPU is the
/// likely cause. Otherwise returns an empty string.
std::string encoder_advice(const std::string& codec, int width, int height);

}  // namespace oasis::media
