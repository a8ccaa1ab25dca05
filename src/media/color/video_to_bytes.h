#pragma once

#include <cstdint>

#include "media/av_handles.h"

namespace oasis::media {

/// Writes the commonest frames, Y'CbCr of 8 bits with 4:2:0 chroma that lies left, as R, G and B
/// in codes of 8 bits, `[3, height, width]`: what zimg makes of them, several times as fast.
/// False, with `rgb` as it was, for other frames.
bool video_to_bytes(const AVFrame& frame, std::uint8_t* rgb);

}  // namespace oasis::media
