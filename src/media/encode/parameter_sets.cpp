#include "media/encode/parameter_sets.h"

#include <algorithm>
#include <string_view>

namespace oasis::media {

std::string parameter_sets(AVCodecID codec, const std::string& extradata) {
  // The start code and the NAL unit types are from ITU-T H.265, annex B and table 7-1.
  constexpr std::string_view start_code("\0\0\1", 3);
  constexpr int vps = 32, pps = 34;
  if (codec != AV_CODEC_ID_HEVC) return extradata;
  std::string sets;
  for (std::size_t begin = extradata.find(start_code); begin < extradata.size();) {
    const std::size_t end =
        std::min(extradata.find(start_code, begin + start_code.size()), extradata.size());
    std::string unit = extradata.substr(begin, end - begin);
    unit.erase(unit.find_last_not_of('\0') + 1);  // padding before the next start code
    const int type = (static_cast<unsigned char>(unit[start_code.size()]) >> 1) & 0x3F;
    if (vps <= type && type <= pps) sets += unit;
    begin = end;
  }
  return sets.empty() ? extradata : sets;
}

}  // namespace oasis::media
