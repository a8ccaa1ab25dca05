#pragma once

/// What the kernels of dense inverse search share with its LibTorch operators.
namespace oasis::kernels::inverse_search {

constexpr int kSide = 8;    // of a patch, in pixels
constexpr int kStride = 4;  // between patches
constexpr int kArea = kSide * kSide;
constexpr int kSteps = 12;  // of the descent at each level

/// Level 1 is the frame divided by `reduction`, 1 or 2, and padded so that the sides of every level
/// are multiples of `kStride`. Each further level is half as large.
struct Pyramid {
  int levels;         ///< searched ones
  int height, width;  ///< twice those of level 1
};

/// The smallest level is some four patches long and at least one wide.
inline Pyramid pyramid_for(int frame_height, int frame_width, int reduction) {
  const int height = 2 / reduction * frame_height, width = 2 / reduction * frame_width;
  const int longer = height > width ? height : width, shorter = height + width - longer;
  int levels = 1;
  while (longer >> levels > 6 * kSide && shorter >> (levels + 1) >= kSide) ++levels;
  const int step = kStride << levels;
  return {levels, (height + step - 1) / step * step, (width + step - 1) / step * step};
}

}  // namespace oasis::kernels::inverse_search
