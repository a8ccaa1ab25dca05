#pragma once

namespace oasis::media {

/// Pixels per inch along the rows and the columns; 0: the file states none.
struct PrintResolution {
  double x = 0, y = 0;

  /// Within what JPEG can store; other values are damage.
  bool is_stated() const { return x >= 1 && x <= 65535 && y >= 1 && y <= 65535; }
};

inline constexpr double kInchesPerMetre = 1 / 0.0254;

}  // namespace oasis::media
