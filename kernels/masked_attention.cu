// Flash attention under any mask. A block of threads has one tile of own tokens, a warp 16 of them.
#include "kernels/masked_attention.h"

#include <device_intrinsics.h>

#include <stdexcept>

#include "kernels/mma_products.cuh"
#include "kernels/window_attention_paths.h"

namespace oasis::kernels {
namespace {

constexpr int kDim = kMaskedHeadDim;
constexpr int kThreads = 32 * kMaskTile / 16;
constexpr int kTileElements = kMaskTile * kDim;
constexpr int kTileBytes = 2 * kTileElements;
constexpr int kWordBits = 32;
constexpr int kSumBytes = kMaskTile * static_cast<int>(sizeof(float));

/// 64 token indices; a negative one stands for none.
struct TokenList {
  int base;
  const int* offsets;

  OASIS_DEVICE int operator[](int i) const { return base + offsets[i]; }
};

OASIS_DEVICE TokenList own_tokens(const MaskTiles& tiles) {
  return {0, tiles.own + std::int64_t{block_index().x} * kMaskTile};
}

OASIS_DEVICE TokenList tokens_of_step(const MaskTiles& tiles, int step) {
  const int* entry = tiles.steps + std::int64_t{step} * 3;
  return {entry[0], tiles.offsets + std::int64_t{entry[1]} * kMaskTile};
}

/// The place in the tile of one of the lane's two own tokens.
OASIS_DEVICE int own_row(int half) { return warp_index() * 16 + half * 8 + lane_index() / 4; }

/// Which of its products with 32 tokens of a step a lane keeps.
struct LaneBits {
  std::uint32_t words[2];

  OASIS_DEVICE LaneBits(const MaskTiles& tiles, int step, int part) {
    const std::int64_t first = std::int64_t{tiles.steps[std::int64_t{step} * 3 + 2]} * kMaskTile;
    OASIS_UNROLL
    for (int half = 0; half < 2; ++half) {
      words[half] = tiles.bits[(first + own_row(half)) * 2 + part] >> (lane_index() % 4 * 2);
    }
  }

  OASIS_DEVICE bool keeps(int n, int half, int e) const {
    return ((words[half] >> (8 * n + e)) & 1U) != 0;
  }
};

/// Starts copying the tokens into a tile; missing ones become zeros.
template <class Half>
OASIS_DEVICE void gather(const SharedPtr<Half>& tile, const TokenView& view, TokenList tokens) {
  constexpr int kChunks = kDim / kChunk;
  const Rows<const Half> rows = rows_of_block<const Half>(view);
  const int chunk = thread_index() % kChunks;
  OASIS_UNROLL
  for (int first = 0; first < kMaskTile; first += kThreads / kChunks) {
    const int i = first + thread_index() / kChunks;
    const int token = tokens[i];
    cp_async_16(tile + swizzled_offset<kDim>(i, chunk),
                rows.first + (token < 0 ? 0 : token) * rows.stride + chunk * kChunk,
                token < 0 ? 0 : 16);
  }
  cp_async_commit();
}

template <class Half>
OASIS_DEVICE void store_tile(const MutableTokenView& view, TokenList own,
                             const float (&sums)[kDim / 8][4], const float (&factor)[2]) {
  OASIS_UNROLL
  for (int half = 0; half < 2; ++half) {
    store_row<kDim>(rows_of_block<Half>(view).at(own[own_row(half)]), sums, half, factor[half]);
  }
}

/// While the threads work on the scores the values arrive, while they work on the output the next
/// keys.
template <class Half>
OASIS_KERNEL(kThreads, 2)
void masked_forward_kernel(WindowForward call, MaskTiles tiles, int tokens) {
  const SharedPtr<Half> query_tile = shared_array<Half>(0, kTileElements);
  const SharedPtr<Half> key_tile = shared_array<Half>(kTileBytes, kTileElements);
  const SharedPtr<Half> value_tile = shared_array<Half>(2 * kTileBytes, kTileElements);
  const TokenList own = own_tokens(tiles);
  const int first = tiles.first_step[block_index().x], end = tiles.first_step[block_index().x + 1];
  gather(query_tile, call.q, own);
  gather(key_tile, call.k, tokens_of_step(tiles, first));

  RunningSoftmax softmax;
  float output[1][kDim / 8][4] = {};
  for (int step = first; step < end; ++step) {
    cp_async_wait<0>();
    syncthreads();  // the keys are there, nobody reads value_tile any more
    gather(value_tile, call.v, tokens_of_step(tiles, step));
    float s[1][kMaskTile / 8][4] = {};
    multiply_by_channels<kDim>(s, query_tile + warp_index() * 16 * kDim, key_tile);
    cp_async_wait<0>();
    syncthreads();  // the values are there, nobody reads key_tile any more
    const LaneBits low(tiles, step, 0), high(tiles, step, 1);
    softmax.add(s[0], output[0], call.problem.scale * kLog2E, [=](int n, int half, int e) {
      return n < kWordBits / 8 ? low.keeps(n, half, e) : high.keeps(n - kWordBits / 8, half, e);
    });
    if (step + 1 < end) gather(key_tile, call.k, tokens_of_step(tiles, step + 1));
    multiply_by_tokens<kDim>(output, s, value_tile);
  }

  float factor[2];
  softmax.finish(factor);
  store_tile<Half>(call.o, own, output[0], factor);
  OASIS_UNROLL
  for (int half = 0; half < 2; ++half) {
    const int token = own[own_row(half)];
    if (call.lse != nullptr && token >= 0 && lane_index() % 4 == 0) {
      values_of_block(call.lse, tokens)[token] =
          softmax.top[half] * call.problem.scale + logf(softmax.sum[half]);
    }
  }
}

/// With P = exp(S - lse) and dS = P * (dO Vᵀ - delta): dQ = scale * dS K for tiles of queries, and
/// with the roles exchanged dK = scale * dSᵀ Q and dV = Pᵀ dO for tiles of keys.
template <class Half, bool kByKey>
OASIS_KERNEL(kThreads, 2)
void masked_backward_kernel(WindowBackward call, MaskTiles tiles, int tokens) {
  // The factors of S, and those of dO Vᵀ.
  const SharedPtr<Half> own_s = shared_array<Half>(0, kTileElements);
  const SharedPtr<Half> own_dp = shared_array<Half>(kTileBytes, kTileElements);
  const SharedPtr<Half> other_s = shared_array<Half>(2 * kTileBytes, kTileElements);
  const SharedPtr<Half> other_dp = shared_array<Half>(3 * kTileBytes, kTileElements);
  const SharedPtr<float> log2_sums = shared_array<float>(4 * kTileBytes, kMaskTile);
  const SharedPtr<float> deltas = shared_array<float>(4 * kTileBytes + kSumBytes, kMaskTile);
  const TokenList own = own_tokens(tiles);
  const int first = tiles.first_step[block_index().x], end = tiles.first_step[block_index().x + 1];
  if (first < end) {
    gather(own_s, kByKey ? call.k : call.q, own);
    gather(own_dp, kByKey ? call.v : call.d_o, own);
  }

  const int warp_offset = warp_index() * 16 * kDim;
  const float log2_scale = call.problem.scale * kLog2E;
  float d_own[1][kDim / 8][4] = {};
  [[maybe_unused]] float d_values[1][kDim / 8][4] = {};
  for (int step = first; step < end; ++step) {
    const TokenList others = tokens_of_step(tiles, step);
    syncthreads();  // nobody reads the last step's tokens any more
    gather(other_s, kByKey ? call.q : call.k, others);
    gather(other_dp, kByKey ? call.d_o : call.v, others);
    if (thread_index() < kMaskTile && (kByKey || step == first)) {
      const int query = (kByKey ? others : own)[thread_index()];
      log2_sums[thread_index()] =
          query < 0 ? 0.0F : values_of_block(call.lse, tokens)[query] * kLog2E;
      deltas[thread_index()] = query < 0 ? 0.0F : values_of_block(call.delta, tokens)[query];
    }
    cp_async_wait<0>();
    syncthreads();
    // 32 tokens at a time, or the registers would not hold two gradients.
    for (int part = 0; part < kMaskTile / kWordBits; ++part) {
      const int part_offset = part * kWordBits * kDim;
      float p[1][kWordBits / 8][4] = {}, ds[1][kWordBits / 8][4] = {};
      multiply_by_channels<kDim>(p, own_s + warp_offset, other_s + part_offset);
      multiply_by_channels<kDim>(ds, own_dp + warp_offset, other_dp + part_offset);
      const LaneBits bits(tiles, step, part);
      OASIS_UNROLL
      for (int n = 0; n < kWordBits / 8; ++n) {
        OASIS_UNROLL
        for (int x = 0; x < 4; ++x) {
          const int query =
              kByKey ? part * kWordBits + 8 * n + lane_index() % 4 * 2 + x % 2 : own_row(x / 2);
          const float log2_sum = log2_sums[query], delta = deltas[query];
          float& weight = p[0][n][x];
          weight = bits.keeps(n, x / 2, x % 2) ? exp2_approx(weight * log2_scale - log2_sum) : 0.0F;
          ds[0][n][x] = weight * (ds[0][n][x] - delta);
        }
      }
      multiply_by_tokens<kDim>(d_own, ds, other_s + part_offset);
      if constexpr (kByKey) multiply_by_tokens<kDim>(d_values, p, other_dp + part_offset);
    }
  }

  const float scale[2] = {call.problem.scale, call.problem.scale};
  store_tile<Half>(kByKey ? call.dk : call.dq, own, d_own[0], scale);
  if constexpr (kByKey) {
    const float one[2] = {1.0F, 1.0F};
    store_tile<Half>(call.dv, own, d_values[0], one);
  }
}

void require_operands(const WindowProblem& problem, bool aligned) {
  if (problem.element == Element::f32 || problem.head_dim != kDim || !aligned) {
    throw std::invalid_argument("masked attention: needs aligned heads of 128 16-bit channels");
  }
}

}  // namespace

void masked_attention_forward(const WindowForward& call, const MaskTiles& by_query, Stream stream) {
  const WindowProblem& problem = call.problem;
  require_operands(problem, rows_aligned(call.q, call.k, call.v, call.o));
  with_half(problem.element, [&](auto type) {
    using Half = typename decltype(type)::Type;
    launch("masked_forward", {by_query.count, problem.heads, problem.batch}, kThreads,
           3 * kTileBytes, stream, masked_forward_kernel<Half>, call, by_query,
           static_cast<int>(problem.tokens()));
  });
}

void masked_attention_backward(const WindowBackward& call, const MaskTiles& by_query,
                               const MaskTiles& by_key, Stream stream) {
  const WindowProblem& problem = call.problem;
  require_operands(
      problem, rows_aligned(call.q, call.k, call.v, call.o, call.d_o, call.dq, call.dk, call.dv));
  window_paths::row_delta(call, stream);
  with_half(problem.element, [&](auto type) {
    using Half = typename decltype(type)::Type;
    constexpr int kSharedBytes = 4 * kTileBytes + 2 * kSumBytes;
    const auto tokens = static_cast<int>(problem.tokens());
    launch("masked_dq", {by_query.count, problem.heads, problem.batch}, kThreads, kSharedBytes,
           stream, masked_backward_kernel<Half, false>, call, by_query, tokens);
    launch("masked_dk_dv", {by_key.count, problem.heads, problem.batch}, kThreads, kSharedBytes,
           stream, masked_backward_kernel<Half, true>, call, by_key, tokens);
  });
}

}  // namespace oasis::kernels
