#pragma once

#include <device_intrinsics.h>

#include <cstdint>

#include "kernels/mma_rows.cuh"

/// The two matmuls of flash attention, for a warp that owns kRowTiles x 16 tokens and pairs them
/// with kColumnTiles x 8 other tokens. Each fragment of the other tokens is loaded only once.
namespace oasis::kernels {

/// Computes s += own * othersᵀ, reducing over the channels (as in Q Kᵀ).
template <int kDim, int kRowTiles, int kColumnTiles, class Half>
OASIS_DEVICE void multiply_by_channels(float (&s)[kRowTiles][kColumnTiles][4],
                                       const SharedPtr<Half>& own, const SharedPtr<Half>& others) {
  OASIS_UNROLL
  for (int step = 0; step < kDim / 16; ++step) {
    std::uint32_t a[kRowTiles][4];
    OASIS_UNROLL
    for (int m = 0; m < kRowTiles; ++m) left_fragment<kDim>(a[m], own + 16 * m * kDim, step);
    OASIS_UNROLL
    for (int n = 0; n < kColumnTiles; n += 2) {
      std::uint32_t b[4];
      token_columns<kDim>(b, others + 8 * n * kDim, step);
      OASIS_UNROLL
      for (int m = 0; m < kRowTiles; ++m) {
        mma_m16n8k16<Half>(s[m][n], a[m], b[0], b[1]);
        mma_m16n8k16<Half>(s[m][n + 1], a[m], b[2], b[3]);
      }
    }
  }
}

/// Computes output += weights * others, reducing over the other tokens (as in P V).
template <int kDim, int kRowTiles, int kColumnTiles, class Half>
OASIS_DEVICE void multiply_by_tokens(float (&output)[kRowTiles][kDim / 8][4],
                                     const float (&weights)[kRowTiles][kColumnTiles][4],
                                     const SharedPtr<Half>& others) {
  OASIS_UNROLL
  for (int step = 0; step < kColumnTiles / 2; ++step) {
    std::uint32_t a[kRowTiles][4];
    OASIS_UNROLL
    for (int m = 0; m < kRowTiles; ++m) {
      pack_weights<Half>(a[m], weights[m][2 * step], weights[m][2 * step + 1]);
    }
    OASIS_UNROLL
    for (int n = 0; n < kDim / 8; n += 2) {
      std::uint32_t b[4];
      channel_columns<kDim>(b, others + 16 * step * kDim, n / 2);
      OASIS_UNROLL
      for (int m = 0; m < kRowTiles; ++m) {
        mma_m16n8k16<Half>(output[m][n], a[m], b[0], b[1]);
        mma_m16n8k16<Half>(output[m][n + 1], a[m], b[2], b[3]);
      }
    }
  }
}

}  // namespace oasis::kernels
