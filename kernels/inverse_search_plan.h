#pragma once

/// Constants of dense inverse search (DIS) optical flow, shared by the CUDA kernels and the
/// implementation with LibTorch's operators.
namespace oasis::kernels::inverse_search {

constexpr int kSide = 8;    // side length of a patch, in pixels
constexpr int kStride = 4;  // distance between patches, in pixels
constexpr int kArea = kSide * kSide;
constexpr int kSteps = 12;  // gradient descent steps per pyramid level

/// Level 1 is the frame divided by `reduction`, 1 or 2, and padded so that the sides of every level
/// are multiples of `kStride`. Each further level is half as large.
struct Pyramid {
  int levels;         ///< the number of levels that are searched
  int height, width;  ///< twice the height and width of level 1
};

/// Chooses the number of levels so that the coarsest is about four patches long and at least one
/// patch wide.
inline Pyramid pyramid_for(int frame_height, int frame_width, int reduction) {
  const int height = 2 / reduction * frame_height, width = 2 / reduction * frame_width;
  const int longer = height > width ? height : width, shorter = height + width - longer;
  int levels = 1;
  while (longer >> levels > 6 * kSide && shorter >> (levels + 1) >= kSide) ++levels;
  const int step = kStride << levels;
  return {levels, (height + step - 1) / step * step, (width + step - 1) / step * step};
}

}  // namespace oasis::kernels::inverse_search
