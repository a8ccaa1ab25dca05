#pragma once

#include <device_intrinsics.h>

#include "kernels/window_attention_mma_tiles.cuh"

namespace oasis::kernels::window_tile {

/// Scores of the own queries with halo rows `first` (even) and on. Rows outside the grid hold zeros
/// and are multiplied too: a branch per row would keep the rows' products from overlapping.
template <int kDim, int kRows, class Half>
OASIS_DEVICE void multiply_keys(float (&s)[kRows][4], int first,
                                const std::uint32_t (&queries)[kDim / 16][4],
                                SharedPtr<Half> key_tile, const ChannelFragments<kDim>& fragments) {
  OASIS_UNROLL
  for (int i = 0; i < kRows; ++i) {
    OASIS_UNROLL
    for (int x = 0; x < 4; ++x) s[i][x] = 0.0F;
    multiply_channels<kDim>(s[i], queries, key_tile, fragments, first + i);
  }
}

/// Adds the values of the same halo rows, times the weights that the scores have become.
template <int kDim, int kRows, class Half>
OASIS_DEVICE void multiply_values(float (&output)[kDim / 8][4], const float (&weights)[kRows][4],
                                  int first, SharedPtr<Half> value_tile,
                                  const TokenFragments<kDim>& fragments, const LaneMask& mask) {
  OASIS_UNROLL
  for (int i = 0; i < kRows; i += 2) {
    std::uint32_t a[4];
    pack_weights<Half>(a, weights[i], weights[i + 1]);
    if (mask.pair_inside(first + i)) {
      multiply_tokens<kDim>(output, a, value_tile + (first + i) * halo_row_size<kDim>(), fragments);
    }
  }
}

/// What the sums of a lane's two rows are to be multiplied with; writes their lse unless null.
OASIS_DEVICE void finish_rows(RunningSoftmax& softmax, float (&factor)[2], float* lse, float scale,
                              const Grid& grid, const Place& place) {
  softmax.finish(factor);
  OASIS_UNROLL
  for (int half = 0; half < 2; ++half) {
    const int token = place.token(grid, lane_slot(lane_index(), half));
    if (lse != nullptr && token >= 0 && lane_index() % 4 == 0) {
      values_of_block(lse, grid.tokens())[token] =
          softmax.top[half] * scale + logf(softmax.sum[half]);
    }
  }
}

}  // namespace oasis::kernels::window_tile
