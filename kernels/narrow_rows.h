#pragma once

#include <device_intrinsics.h>

#include "kernels/vector_access.h"

/// How blocks work on many rows of few channels: 1 to 32 neighbouring lanes share a row, and each
/// holds up to 3 chunks of 8 channels of it. Of a video in channels_last_3d, a pixel is a row.
namespace oasis::kernels {

constexpr int kNarrowRowThreads = 128;
constexpr int kNarrowRowItems = 3;
constexpr int kMaxNarrowRowChannels = 32 * kNarrowRowItems * 8;

/// `log2_lanes`, the same for all rows, and the blocks for them.
struct NarrowRowLaunch {
  int log2_lanes = 0;
  int blocks = 0;
};

/// Throws std::runtime_error unless rows are whole chunks, at most 768 channels, and `aligned`.
inline void require_narrow_rows(const char* name, int channels, bool aligned) {
  if (channels <= 0 || channels % 8 != 0 || channels > kMaxNarrowRowChannels || !aligned) {
    throw std::runtime_error(std::string(name) +
                             " takes rows of 8, 16, ... 768 channels at multiples of 16 bytes");
  }
}

/// Throws as `require_narrow_rows` does.
inline NarrowRowLaunch narrow_row_launch(const char* name, std::int64_t rows, int channels,
                                         bool aligned) {
  require_narrow_rows(name, channels, aligned);
  NarrowRowLaunch result;
  while ((kNarrowRowItems * 8 << result.log2_lanes) < channels) ++result.log2_lanes;
  const int rows_per_block = kNarrowRowThreads >> result.log2_lanes;
  result.blocks = static_cast<int>((rows + rows_per_block - 1) / rows_per_block);
  return result;
}

/// The thread's row; in the last block it may lie beyond the end.
OASIS_DEVICE std::int64_t narrow_row(int log2_lanes) {
  const std::int64_t first = block_index().x;
  return first * (kNarrowRowThreads >> log2_lanes) + (thread_index() >> log2_lanes);
}

/// First channel of the thread's chunk `item`; it may lie beyond the row.
OASIS_DEVICE int narrow_row_channel(int item, int log2_lanes) {
  const int lane = thread_index() & ((1 << log2_lanes) - 1);
  return ((item << log2_lanes) + lane) * 8;
}

/// The sum over the lanes of a row. All threads must call it, also those beyond the last row.
OASIS_DEVICE float narrow_row_sum(float value, int log2_lanes) {
  for (int mask = (1 << log2_lanes) / 2; mask > 0; mask /= 2) value += shfl_xor(value, mask);
  return value;
}

}  // namespace oasis::kernels
