#pragma once

#include <device_intrinsics.h>

/// Helpers for launches with one thread per pixel. A warp covers 32 adjacent pixels of a row.
namespace oasis::kernels::pixel_grid {

constexpr int kColumns = 32;
constexpr int kRows = 8;
constexpr int kThreads = kColumns * kRows;

inline Index3 blocks_for(int height, int width, int planes = 1) {
  return {(width + kColumns - 1) / kColumns, (height + kRows - 1) / kRows, planes};
}

struct Pixel {
  int plane, y, x;

  OASIS_DEVICE bool within(int height, int width) const { return y < height && x < width; }
};

OASIS_DEVICE Pixel own_pixel() {
  const Index3 block = block_index();
  return {block.z, block.y * kRows + warp_index(), block.x * kColumns + lane_index()};
}

}  // namespace oasis::kernels::pixel_grid
