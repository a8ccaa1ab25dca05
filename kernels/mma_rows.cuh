#pragma once

#include <device_intrinsics.h>

#include <cmath>

#include "kernels/token_rows.h"

/// What the tensor-core kernels share: tiles of tokens in shared memory, the fragments of
/// mma.m16n8k16 made of them, softmax as logits arrive. A tile's rows are tokens of kDim elements;
/// it may begin at any eighth row of an array.
namespace oasis::kernels {

constexpr int kChunk = 8;  ///< elements of 16 bits in the 16 bytes that one access moves

/// Offset in elements of a 16-byte chunk of a token in a tile. Chunks are exchanged within groups
/// of eight so that the same chunk of eight neighbouring tokens falls into eight different bank
/// groups, wherever the eight begin. With 32 channels, two tokens share the eight groups.
template <int kDim>
OASIS_DEVICE int swizzled_offset(int token, int chunk) {
  return token * kDim + (chunk ^ (kDim == 32 ? (token >> 1) & 3 : token & 7)) * kChunk;
}

/// Starts copying kTokens tokens into a tile; those from `count` on become zeros.
template <int kDim, int kTokens, int kThreads, class Half>
OASIS_DEVICE void load_rows(const SharedPtr<Half>& tile, const Rows<const Half>& rows, int count) {
  constexpr int kChunks = kDim / kChunk;
  constexpr int kTokensAtOnce = kThreads / kChunks;
  const int token = thread_index() / kChunks;
  const int chunk = thread_index() % kChunks;
  const Half* source = rows.first + token * rows.stride + chunk * kChunk;
  OASIS_UNROLL
  for (int i = 0; i < kTokens; i += kTokensAtOnce) {
    const bool inside = token + i < count;
    cp_async_16(tile + swizzled_offset<kDim>(token + i, chunk), inside ? source : rows.first,
                inside ? 16 : 0);
    source += kTokensAtOnce * rows.stride;
  }
}

/// A fragment: the tile's first 16 tokens, channels 16 `step`.. +15.
template <int kDim, class Half>
OASIS_DEVICE void left_fragment(std::uint32_t (&a)[4], const SharedPtr<Half>& tile, int step) {
  const int offset = swizzled_offset<kDim>(lane_index() % 16, lane_index() / 16);
  ldmatrix_x4(a, tile + (offset ^ 2 * step * kChunk));
}

/// B fragments of two n8 tiles for a sum over channels 16 `step`.. +15; the columns are the tile's
/// first 16 tokens.
template <int kDim, class Half>
OASIS_DEVICE void token_columns(std::uint32_t (&b)[4], const SharedPtr<Half>& tile, int step) {
  const int lane = lane_index();
  const int offset = swizzled_offset<kDim>(lane % 8 + lane / 16 * 8, lane / 8 % 2);
  ldmatrix_x4(b, tile + (offset ^ 2 * step * kChunk));
}

/// B fragments of two n8 tiles for a sum over the tile's first 16 tokens; the columns are channels
/// 16 `pair`.. +15.
template <int kDim, class Half>
OASIS_DEVICE void channel_columns(std::uint32_t (&b)[4], const SharedPtr<Half>& tile, int pair) {
  const int offset = swizzled_offset<kDim>(lane_index() % 16, lane_index() / 16);
  ldmatrix_x4_trans(b, tile + (offset ^ 2 * pair * kChunk));
}

/// Two n8 tiles of weights as the A fragment of a k16 step.
template <class Half>
OASIS_DEVICE void pack_weights(std::uint32_t (&a)[4], const float (&first)[4],
                               const float (&second)[4]) {
  a[0] = pack_2<Half>(first[0], first[1]);
  a[1] = pack_2<Half>(first[2], first[3]);
  a[2] = pack_2<Half>(second[0], second[1]);
  a[3] = pack_2<Half>(second[2], second[3]);
}

/// Softmax of the two rows that a lane holds parts of, over logits that arrive bit by bit.
struct RunningSoftmax {
  float top[2] = {-1e30F, -1e30F};  ///< largest logit, unscaled; finite, so that no NaN arises
  float sum[2] = {0.0F, 0.0F};      ///< the lane's part of the sum of exp(scaled logit - top)

  /// Turns logits into weights, 0 where `keeps(n8 tile, row, column)` is false, and expresses the
  /// output summed so far in terms of the new maximum. `log2_scale` is the scale times log2(e).
  template <int kTiles, int kOutputTiles, class Keeps>
  OASIS_DEVICE void add(float (&s)[kTiles][4], float (&output)[kOutputTiles][4], float log2_scale,
                        Keeps keeps) {
    float rescale[2];
    OASIS_UNROLL
    for (int half = 0; half < 2; ++half) {
      float highest = top[half];
      OASIS_UNROLL
      for (int n = 0; n < kTiles; ++n) {
        OASIS_UNROLL
        for (int e = 0; e < 2; ++e) {
          float& logit = s[n][2 * half + e];
          logit = keeps(n, half, e) ? logit : -INFINITY;
          highest = fmaxf(highest, logit);
        }
      }
      highest = fmaxf(highest, shfl_xor(highest, 1));
      highest = fmaxf(highest, shfl_xor(highest, 2));
      rescale[half] = exp2_approx((top[half] - highest) * log2_scale);
      top[half] = highest;
      float row_sum = 0.0F;
      OASIS_UNROLL
      for (int n = 0; n < kTiles; ++n) {
        OASIS_UNROLL
        for (int e = 0; e < 2; ++e) {
          float& weight = s[n][2 * half + e];
          weight = exp2_approx(weight * log2_scale - highest * log2_scale);
          row_sum += weight;
        }
      }
      sum[half] = sum[half] * rescale[half] + row_sum;
    }
    OASIS_UNROLL
    for (int n = 0; n < kOutputTiles; ++n) {
      OASIS_UNROLL
      for (int e = 0; e < 4; ++e) output[n][e] *= rescale[e / 2];
    }
  }

  /// Joins the parts of the four lanes that share the rows; `factor` is what their output is to be
  /// multiplied with, 0 for a row that has seen nothing.
  OASIS_DEVICE void finish(float (&factor)[2]) {
    OASIS_UNROLL
    for (int half = 0; half < 2; ++half) {
      sum[half] += shfl_xor(sum[half], 1);
      sum[half] += shfl_xor(sum[half], 2);
      factor[half] = sum[half] > 0.0F ? 1.0F / sum[half] : 0.0F;
    }
  }
};

/// Transposes 4 x 4 words over the four lanes of a quad: word j of lane c becomes word c of lane j.
OASIS_DEVICE void transpose_quad(std::uint32_t (&w)[4]) {
  OASIS_UNROLL
  for (int distance = 2; distance > 0; distance /= 2) {
    const bool upper = (lane_index() & distance) != 0;
    OASIS_UNROLL
    for (int j = 0; j < 4; ++j) {
      if ((j & distance) != 0) continue;
      const std::uint32_t received = shfl_xor(upper ? w[j] : w[j + distance], distance);
      w[j] = upper ? received : w[j];
      w[j + distance] = upper ? w[j + distance] : received;
    }
  }
}

/// Rounds one of the lane's two rows (`half`) of a 16 x kDim result, times `factor`, and writes it,
/// 16 bytes at a time; not where `row` is null.
template <int kDim, class Half>
OASIS_DEVICE void store_row(Half* row, const float (&d)[kDim / 8][4], int half, float factor) {
  OASIS_UNROLL
  for (int n = 0; n < kDim / 8; n += 4) {
    Vec16 chunk;
    OASIS_UNROLL
    for (int j = 0; j < 4; ++j) {
      chunk.words[j] = pack_2<Half>(d[n + j][2 * half] * factor, d[n + j][2 * half + 1] * factor);
    }
    transpose_quad(chunk.words);
    if (row != nullptr) store_16(row + (n + lane_index() % 4) * kChunk, chunk);
  }
}

}  // namespace oasis::kernels
