#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "media/av_handles.h"

namespace oasis::media {

/// Returns the size in bytes of each NAL unit's length prefix, or 0 if the stream uses start codes.
inline std::size_t nal_length_bytes(const AVCodecParameters& codec) {
  const int at = codec.codec_id == AV_CODEC_ID_H264   ? 4
                 : codec.codec_id == AV_CODEC_ID_HEVC ? 21
                                                      : 0;
  if (at == 0 || codec.extradata_size <= at || codec.extradata[0] != 1) return 0;
  return (codec.extradata[at] & 3U) + 1;
}

/// Removes the first unit from `data` and returns it, without its start code or length.
inline std::string_view take_unit(std::string_view& data, std::size_t length_bytes) {
  constexpr std::string_view kStartCode("\0\0\1", 3);
  std::size_t size = 0;
  if (length_bytes > 0) {
    for (const char byte : data.substr(0, length_bytes)) {
      size = size << 8 | static_cast<std::uint8_t>(byte);
    }
    data.remove_prefix(std::min(length_bytes, data.size()));
  } else {
    const std::size_t start = data.find(kStartCode);
    data.remove_prefix(start == std::string_view::npos ? data.size() : start + kStartCode.size());
    size = data.find(kStartCode);
  }
  const std::string_view unit = data.substr(0, size);
  data.remove_prefix(unit.size());
  return unit;
}

}  // namespace oasis::media
