#include "media/frame_rate.h"

extern "C" {
#include <libavutil/parseutils.h>
}

#include <fmt/format.h>

#include <cmath>

#include "media/av_handles.h"
#include "oasis/core/error.h"

namespace oasis::media {

Rational parse_frame_rate(const std::string& text) {
  constexpr double lowest = 0.001, highest = 1000;  // Matroska's timestamps are in milliseconds
  route_av_log();
  AVRational rate{0, 1};
  if (av_parse_video_rate(&rate, text.c_str()) < 0 || av_q2d(rate) < lowest ||
      av_q2d(rate) > highest) {
    throw Error(ExitCode::usage,
                fmt::format("--fps: \"{}\" is not a frame rate from {} to {}; write 24, 23.976 or "
                            "24000/1001",
                            text, lowest, highest));
  }
  if (text.find('.') != std::string::npos) {
    for (const int whole : {24, 30, 48, 60, 120}) {
      const Rational ntsc{std::int64_t{whole} * 1000, 1001};
      if (std::abs(av_q2d(rate) - ntsc.value()) < 0.005) return ntsc;
    }
  }
  return from_av(rate);
}

std::string frame_rate_text(const Rational& rate) {
  return rate.den == 1 ? std::to_string(rate.num) : fmt::format("{}/{}", rate.num, rate.den);
}

}  // namespace oasis::media
