#pragma once

#include <device_intrinsics.h>

/// One thread per pixel of an image: each block covers a part of one row.
namespace oasis::kernels {

constexpr int kRowBlockThreads = 128;

inline int row_blocks(int width, int height) {
  return (width + kRowBlockThreads - 1) / kRowBlockThreads * height;
}

struct RowBlockPixel {
  int x;  ///< may be >= width, which the kernel must check
  int y;
};

OASIS_DEVICE RowBlockPixel row_block_pixel(int width) {
  const int per_row = (width + kRowBlockThreads - 1) / kRowBlockThreads;
  const int block = block_index().x;
  return {block % per_row * kRowBlockThreads + thread_index(), block / per_row};
}

}  // namespace oasis::kernels
