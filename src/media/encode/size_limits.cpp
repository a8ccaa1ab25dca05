#include "media/encode/size_limits.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>

namespace oasis::media {
namespace {

/// A codec's limits at level 6.2, which is the highest level of H.264, HEVC and VP9, and allows
/// AV1's largest frames.
struct HighestLevel {
  const char* codec;  ///< the prefix of the codec's names in `WriterOptions::codec`
  const char* title;
  int block;  ///< sides are rounded up to a multiple of this
  int longest_side;
  double samples_per_second;
};

constexpr double kLevelSamples = 8192.0 * 4352;  // per frame; 139,264 macroblocks
constexpr std::array<HighestLevel, 4> kHighestLevels = {{
    {"h264", "H.264", 16, 16880, 4'278'190'080.0},
    {"hevc", "HEVC", 8, 16888, 4'278'190'080.0},
    {"av1", "AV1", 1, 16384, 4'278'190'080.0},
    {"vp9", "VP9", 1, 16832, 4'706'009'088.0},
}};

bool exceeds(const HighestLevel& level, int width, int height, double frame_rate) {
  const auto padded = [&](double side) { return std::ceil(side / level.block) * level.block; };
  const double samples = padded(width) * padded(height);
  return samples > kLevelSamples || std::max(width, height) > level.longest_side ||
         samples * frame_rate > level.samples_per_second;
}

}  // namespace

std::string playback_warning(const std::string& codec, int width, int height,
                             const Rational& frame_rate) {
  if (std::max(width, height) <= kLargestH264Side) return {};
  for (const HighestLevel& level : kHighestLevels) {
    if (!codec.starts_with(level.codec) || !exceeds(level, width, height, frame_rate.value())) {
      continue;
    }
    return fmt::format(
        "{}x{} at {:.4g} fps is beyond {} level 6.2 (8192x4352 at 120 fps), and most players will "
        "refuse it; use --fit 3840x2160 or --fit 7680x4320 for a video that plays",
        width, height, frame_rate.value(), level.title);
  }
  if (!codec.starts_with("h264")) return {};
  return fmt::format(
      "most hardware decoders refuse H.264 above {} pixels a side, and this is {}x{}; use --codec "
      "hevc or --fit 3840x2160",
      kLargestH264Side, width, height);
}

std::string encoder_advice(const std::string& codec, int width, int height) {
  const bool nvenc = codec.ends_with("_nvenc");
  const int limit = codec == "h264_nvenc" ? kLargestH264Side
                    : nvenc               ? 8192
                    : codec == "h264"     ? 16384
                                          : 0;
  if (limit > 0 && std::max(width, height) > limit) {
    return fmt::format("it takes at most {} pixels a side{}: use --fit 3840x2160 or --codec hevc",
                       limit, nvenc ? " on most GPUs" : "");
  }
  return nvenc ? "it needs an NVIDIA GPU with this encoder, and its driver; without them choose "
                 "h264 or hevc"
               : "";
}

}  // namespace oasis::media
