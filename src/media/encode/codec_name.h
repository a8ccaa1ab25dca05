#pragma once

#include <string>

#include "oasis/media/video_writer.h"

namespace oasis::media {

/// Normalizes an alias such as "H.265", "x264" or "libvpx-vp9" to the name used by
/// `WriterOptions::codec`. Other names are returned in lower case.
std::string plain_codec_name(std::string name);

/// Returns the codec name followed by the encoder options, which tells differently encoded outputs
/// apart.
std::string codec_with_options(const WriterOptions& options);

}  // namespace oasis::media
