#pragma once

namespace oasis::media {

/// Horizontal and vertical pixels per inch; 0 if the file does not state them.
struct PrintResolution {
  double x = 0, y = 0;

  /// Whether both values are in the range that JPEG can store. Other values count as missing or
  /// corrupt.
  bool is_stated() const { return x >= 1 && x <= 65535 && y >= 1 && y <= 65535; }
};

inline constexpr double kInchesPerMetre = 1 / 0.0254;

}  // namespace oasis::media
