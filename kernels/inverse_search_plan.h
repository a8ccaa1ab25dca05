#pragma once

/// What the kernels of dense inverse search share with its LibTorch operators.
namespace oasis::kernels::inverse_search {

constexpr int kSide = 8;    // of a patch, in pixels
constexpr int kStride = 4;  // between patches
constexpr int kArea = kSide * kSide;
constexpr int kSteps = 12;  // of the descent at each level

/// Level 0 is the frame, padded so that the sides of every level are multiples of `kStride`. Each
/// further level is half as large, and is searched.
struct Pyramid {
  int levels;         ///< searched ones
  int height, width;  ///< of level 0
};

/// The smallest level is some four patches long and at least one wide.
inline Pyramid pyramid_for(int height, int width) {
  const int longer = height > width ? height : width, shorter = height + width - longer;
  int levels = 1;
  while (longer >> levels > 6 * kSide && shorter >> (levels + 1) >= kSide) ++levels;
  const int step = kStride << levels;
  return {levels, (height + step - 1) / step * step, (width + step - 1) / step * step};
}

}  // namespace oasis::kernels::inverse_search
