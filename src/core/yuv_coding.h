#pragma once

#include <cmath>
#include <optional>

#include "core/luma.h"

/// The definitions of YUV that `media` (on planes) and `frame_ops` (on tensors) must agree on.
namespace oasis {

/// K_R and K_B of ITU-T H.273.
struct LumaWeights {
  double red, blue;
};

/// Returns the weights of `matrix`, which is numbered as in H.273 and `AVColorSpace`, or nullopt
/// for other matrices, such as YCgCo.
inline std::optional<LumaWeights> luma_weights(int matrix) {
  if (matrix == 1) return LumaWeights{0.2126, 0.0722};                      // BT.709
  if (matrix == 4) return LumaWeights{0.30, 0.11};                          // FCC
  if (matrix == 5 || matrix == 6) return LumaWeights{kLumaRed, kLumaBlue};  // BT.601
  if (matrix == 7) return LumaWeights{0.212, 0.087};                        // SMPTE 240M
  if (matrix == 9) return LumaWeights{0.2627, 0.0593};  // BT.2020, non-constant luminance
  return std::nullopt;
}

/// The levels of a YUV format, in integer code values.
struct YuvLevels {
  double luma_zero, luma_span;      ///< black, and white minus black
  double chroma_zero, chroma_span;  ///< grey, and the whole range around it
  double top;                       ///< the largest code
};

inline YuvLevels yuv_levels(int depth, bool full_range) {
  const double unit = std::ldexp(1.0, depth - 8), top = 256 * unit - 1;
  if (full_range) return {0, top, 128 * unit, top, top};
  return {16 * unit, 219 * unit, 128 * unit, 224 * unit, top};
}

/// Where the first 4:2:0 chroma sample lies, in pixels from the centre of the first pixel.
struct ChromaSite {
  double x, y;
};

/// `location` is numbered as `AVChromaLocation`. Unspecified means left.
inline ChromaSite chroma_site(int location) {
  if (location == 2) return {0.5, 0.5};  // centre
  if (location == 3) return {0, 0};      // top left
  if (location == 4) return {0.5, 0};    // top
  if (location == 5) return {0, 1};      // bottom left
  if (location == 6) return {0.5, 1};    // bottom
  return {0, 0.5};
}

/// The Catmull-Rom kernel, which resamples chroma. `distance` is in samples.
inline double catmull_rom(double distance) {
  const double d = std::abs(distance);
  if (d < 1) return (1.5 * d - 2.5) * d * d + 1;
  return d < 2 ? ((2.5 - 0.5 * d) * d - 4) * d + 2 : 0;
}

}  // namespace oasis
