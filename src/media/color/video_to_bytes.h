#pragma once

#include <cstdint>

#include "media/av_handles.h"

namespace oasis::media {

/// Fast path that converts 8-bit Y'CbCr 4:2:0 with left-sited chroma to planar 8-bit RGB, `[3,
/// height, width]`. It matches zimg and is several times as fast. For other formats, returns false
/// and leaves `rgb` unchanged.
bool video_to_bytes(const AVFrame& frame, std::uint8_t* rgb);

}  // namespace oasis::media
