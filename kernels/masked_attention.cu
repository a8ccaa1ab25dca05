// Flash attention with an arbitrary mask. Each thread block owns one tile of tokens (queries, or
// keys when computing dK and dV), and each warp owns 16 tokens of that tile.
#include "kernels/masked_attention.h"

#include <device_intrinsics.h>

#include <stdexcept>
#include <type_traits>

#include "kernels/mma_products.cuh"
#include "kernels/window_attention_paths.h"

namespace oasis::kernels {
namespace {

constexpr int kThreads = 32 * kMaskTile / 16;
constexpr int kWordBits = 32;

/// A list of 64 token indices. A negative index marks an empty slot.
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

/// Returns the row in the tile of one of the two tokens that this lane owns (`half` is 0 or 1).
OASIS_DEVICE int own_row(int half) { return warp_index() * 16 + half * 8 + lane_index() / 4; }

/// The mask bits that tell which of a lane's attention scores are kept. They cover the tokens of
/// one step from `first` up to the next multiple of 32.
struct LaneBits {
  std::uint32_t words[2];

  OASIS_DEVICE LaneBits(const MaskTiles& tiles, int step, int first) {
    const std::int64_t row = std::int64_t{tiles.steps[std::int64_t{step} * 3 + 2]} * kMaskTile;
    OASIS_UNROLL
    for (int half = 0; half < 2; ++half) {
      words[half] = tiles.bits[(row + own_row(half)) * 2 + first / kWordBits] >>
                    (first % kWordBits + lane_index() % 4 * 2);
    }
  }

  OASIS_DEVICE bool keeps(int n, int half, int e) const {
    return ((words[half] >> (8 * n + e)) & 1U) != 0;
  }
};

/// Starts an asynchronous copy of the first `kTokens` tokens into `tile`. Empty slots are filled
/// with zeros.
template <int kDim, int kTokens = kMaskTile, class Half>
OASIS_DEVICE void gather(const SharedPtr<Half>& tile, const TokenView& view, TokenList tokens) {
  constexpr int kChunks = kDim / kChunk;
  static_assert(kTokens * kChunks % kThreads == 0);
  const Rows<const Half> rows = rows_of_block<const Half>(view);
  const int chunk = thread_index() % kChunks;
  OASIS_UNROLL
  for (int first = 0; first < kTokens; first += kThreads / kChunks) {
    const int i = first + thread_index() / kChunks;
    const int token = tokens[i];
    cp_async_16(tile + swizzled_offset<kDim>(i, chunk),
                rows.first + (token < 0 ? 0 : token) * rows.stride + chunk * kChunk,
                token < 0 ? 0 : 16);
  }
  cp_async_commit();
}

template <class Half, int kDim>
OASIS_DEVICE void store_tile(const MutableTokenView& view, TokenList own,
                             const float (&sums)[kDim / 8][4], const float (&factor)[2]) {
  OASIS_UNROLL
  for (int half = 0; half < 2; ++half) {
    store_row<kDim>(rows_of_block<Half>(view).at(own[own_row(half)]), sums, half, factor[half]);
  }
}

/// Loads overlap with computation: the values are loaded while the scores are computed, and the
/// next keys while the output is accumulated.
template <class Half, int kDim>
OASIS_KERNEL(kThreads, 2)
void masked_forward_kernel(WindowForward call, MaskTiles tiles, int tokens) {
  constexpr int kTileElements = kMaskTile * kDim, kTileBytes = 2 * kTileElements;
  const SharedPtr<Half> query_tile = shared_array<Half>(0, kTileElements);
  const SharedPtr<Half> key_tile = shared_array<Half>(kTileBytes, kTileElements);
  const SharedPtr<Half> value_tile = shared_array<Half>(2 * kTileBytes, kTileElements);
  const TokenList own = own_tokens(tiles);
  const int first = tiles.first_step[block_index().x], end = tiles.first_step[block_index().x + 1];
  gather<kDim>(query_tile, call.q, own);
  gather<kDim>(key_tile, call.k, tokens_of_step(tiles, first));

  RunningSoftmax softmax;
  float output[1][kDim / 8][4] = {};
  for (int step = first; step < end; ++step) {
    cp_async_wait<0>();
    syncthreads();  // the keys have been loaded, and no thread still reads value_tile
    gather<kDim>(value_tile, call.v, tokens_of_step(tiles, step));
    float s[1][kMaskTile / 8][4] = {};
    multiply_by_channels<kDim>(s, query_tile + warp_index() * 16 * kDim, key_tile);
    cp_async_wait<0>();
    syncthreads();  // the values have been loaded, and no thread still reads key_tile
    const LaneBits low(tiles, step, 0), high(tiles, step, kWordBits);
    softmax.add(s[0], output[0], call.problem.scale * kLog2E, [=](int n, int half, int e) {
      return n < kWordBits / 8 ? low.keeps(n, half, e) : high.keeps(n - kWordBits / 8, half, e);
    });
    if (step + 1 < end) gather<kDim>(key_tile, call.k, tokens_of_step(tiles, step + 1));
    multiply_by_tokens<kDim>(output, s, value_tile);
  }

  float factor[2];
  softmax.finish(factor);
  store_tile<Half, kDim>(call.o, own, output[0], factor);
  OASIS_UNROLL
  for (int half = 0; half < 2; ++half) {
    const int token = own[own_row(half)];
    if (call.lse != nullptr && token >= 0 && lane_index() % 4 == 0) {
      values_of_block(call.lse, tokens)[token] =
          softmax.top[half] * call.problem.scale + logf(softmax.sum[half]);
    }
  }
}

/// The per-query scalars of the backward pass: the log-sum-exp, and delta = sum(dO * O).
struct QuerySums {
  float lse, delta;
};

OASIS_DEVICE QuerySums sums_of(const WindowBackward& call, int tokens, int query) {
  if (query < 0) return {0.0F, 0.0F};
  return {values_of_block(call.lse, tokens)[query], values_of_block(call.delta, tokens)[query]};
}

/// The shared memory layout of the backward kernel: two operands of the block's own tokens, and two
/// pipeline stages. Each stage holds two operands and the `QuerySums` of one slice of a step.
template <int kDim>
struct BackwardLayout {
  static constexpr int kSlice = kDim == 128 ? 16 : 32;  ///< tokens per slice
  static constexpr int kOwnElements = kMaskTile * kDim;
  static constexpr int kSliceElements = kSlice * kDim;
  static constexpr int kStagesAt = 2 * 2 * kOwnElements;
  static constexpr int kSumsAt = kStagesAt + 2 * 4 * kSliceElements;
  static constexpr int kBytes = kSumsAt + 2 * kSlice * static_cast<int>(sizeof(QuerySums));
  // A GeForce multiprocessor has 100 KiB, of which CUDA takes 1 KiB for each block.
  static_assert(2 * (kBytes + 1024) <= 100 * 1024, "two blocks must fit");
};

/// With P = exp(S - lse) and dS = P * (dO Vᵀ - delta), computes dQ = scale * dS K for tiles of
/// queries or, if `kByKey`, dK = scale * dSᵀ Q and dV = Pᵀ dO for tiles of keys. The other tokens
/// are double-buffered: the next slice is loaded while the current one is processed.
template <class Half, int kDim, bool kByKey>
OASIS_KERNEL(kThreads, 2)
void masked_backward_kernel(WindowBackward call, MaskTiles tiles, int tokens) {
  using Layout = BackwardLayout<kDim>;
  constexpr int kSlice = Layout::kSlice, kSlices = kMaskTile / kSlice;
  // The `*_s` tiles are the operands of S = Q Kᵀ, and the `*_dp` tiles those of dP = dO Vᵀ.
  const SharedPtr<Half> own_s = shared_array<Half>(0, 2 * Layout::kOwnElements);
  const SharedPtr<Half> own_dp = own_s + Layout::kOwnElements;
  const SharedPtr<Half> stages = shared_array<Half>(Layout::kStagesAt, 4 * Layout::kSliceElements);
  const SharedPtr<QuerySums> staged_sums = shared_array<QuerySums>(Layout::kSumsAt, 2 * kSlice);
  const auto other_s = [&](int slice) { return stages + slice % 2 * 2 * Layout::kSliceElements; };
  const auto other_dp = [&](int slice) { return other_s(slice) + Layout::kSliceElements; };
  const bool stages_sums = kByKey && thread_index() < kSlice;
  // The prefetched sums stay in registers until their slice begins, so no thread waits for the
  // load.
  QuerySums next_sums{};
  const auto prefetch = [&](int slice) {
    TokenList others = tokens_of_step(tiles, slice / kSlices);
    others.offsets += std::int64_t{slice % kSlices} * kSlice;
    gather<kDim, kSlice>(other_s(slice), kByKey ? call.q : call.k, others);
    gather<kDim, kSlice>(other_dp(slice), kByKey ? call.d_o : call.v, others);
    if (stages_sums) next_sums = sums_of(call, tokens, others[thread_index()]);
  };

  const TokenList own = own_tokens(tiles);
  const int first = tiles.first_step[block_index().x] * kSlices;
  const int end = tiles.first_step[block_index().x + 1] * kSlices;
  if (first < end) {
    gather<kDim>(own_s, kByKey ? call.k : call.q, own);
    gather<kDim>(own_dp, kByKey ? call.v : call.d_o, own);
    prefetch(first);
  }
  const QuerySums own_sums[2] = {sums_of(call, tokens, kByKey ? -1 : own[own_row(0)]),
                                 sums_of(call, tokens, kByKey ? -1 : own[own_row(1)])};

  const int warp_offset = warp_index() * 16 * kDim;
  const float log2_scale = call.problem.scale * kLog2E;
  float d_own[1][kDim / 8][4] = {};
  [[maybe_unused]] float d_values[1][kDim / 8][4] = {};
  for (int slice = first; slice < end; ++slice) {
    const SharedPtr<QuerySums> other_sums = staged_sums + slice % 2 * kSlice;
    if (stages_sums) other_sums[thread_index()] = next_sums;
    cp_async_wait<0>();
    syncthreads();  // this slice has been loaded, and no thread still reads the previous one
    if (slice + 1 < end) prefetch(slice + 1);
    const LaneBits bits(tiles, slice / kSlices, slice % kSlices * kSlice);
    float p[1][kSlice / 8][4] = {}, ds[1][kSlice / 8][4] = {};
    multiply_by_channels<kDim>(p, own_s + warp_offset, other_s(slice));
    multiply_by_channels<kDim>(ds, own_dp + warp_offset, other_dp(slice));
    OASIS_UNROLL
    for (int n = 0; n < kSlice / 8; ++n) {
      OASIS_UNROLL
      for (int x = 0; x < 4; ++x) {
        QuerySums sums = own_sums[x / 2];
        if constexpr (kByKey) sums = other_sums[8 * n + lane_index() % 4 * 2 + x % 2];
        float& weight = p[0][n][x];
        weight = bits.keeps(n, x / 2, x % 2) ? exp2_approx(weight * log2_scale - sums.lse * kLog2E)
                                             : 0.0F;
        ds[0][n][x] = weight * (ds[0][n][x] - sums.delta);
      }
    }
    multiply_by_tokens<kDim>(d_own, ds, other_s(slice));
    if constexpr (kByKey) multiply_by_tokens<kDim>(d_values, p, other_dp(slice));
  }

  const float scale[2] = {call.problem.scale, call.problem.scale};
  store_tile<Half, kDim>(kByKey ? call.dk : call.dq, own, d_own[0], scale);
  if constexpr (kByKey) {
    const float one[2] = {1.0F, 1.0F};
    store_tile<Half, kDim>(call.dv, own, d_values[0], one);
  }
}

void require_operands(const WindowProblem& problem, bool aligned) {
  if (problem.element == Element::f32 || !is_masked_head_dim(problem.head_dim) || !aligned) {
    throw std::invalid_argument(
        "masked attention: needs aligned 16-bit heads of 32, 64 or 128 channels");
  }
}

/// Calls `f` with compile-time tags for the element type and the head dimension.
template <class F>
void with_head(const WindowProblem& problem, const F& f) {
  with_half(problem.element, [&](auto type) {
    if (problem.head_dim == 32) return f(type, std::integral_constant<int, 32>{});
    if (problem.head_dim == 64) return f(type, std::integral_constant<int, 64>{});
    f(type, std::integral_constant<int, 128>{});
  });
}

}  // namespace

void masked_attention_forward(const WindowForward& call, const MaskTiles& by_query, Stream stream) {
  const WindowProblem& problem = call.problem;
  require_operands(problem, rows_aligned(call.q, call.k, call.v, call.o));
  with_head(problem, [&](auto type, auto dim) {
    using Half = typename decltype(type)::Type;
    constexpr int kDim = decltype(dim)::value;
    launch("masked_forward", {by_query.count, problem.heads, problem.batch}, kThreads,
           3 * 2 * kMaskTile * kDim, stream, masked_forward_kernel<Half, kDim>, call, by_query,
           static_cast<int>(problem.tokens()));
  });
}

void masked_attention_backward(const WindowBackward& call, const MaskTiles& by_query,
                               const MaskTiles& by_key, Stream stream) {
  const WindowProblem& problem = call.problem;
  require_operands(
      problem, rows_aligned(call.q, call.k, call.v, call.o, call.d_o, call.dq, call.dk, call.dv));
  window_paths::row_delta(call, stream);
  with_head(problem, [&](auto type, auto dim) {
    using Half = typename decltype(type)::Type;
    constexpr int kDim = decltype(dim)::value;
    constexpr int kSharedBytes = BackwardLayout<kDim>::kBytes;
    const auto tokens = static_cast<int>(problem.tokens());
    launch("masked_dq", {by_query.count, problem.heads, problem.batch}, kThreads, kSharedBytes,
           stream, masked_backward_kernel<Half, kDim, false>, call, by_query, tokens);
    launch("masked_dk_dv", {by_key.count, problem.heads, problem.batch}, kThreads, kSharedBytes,
           stream, masked_backward_kernel<Half, kDim, true>, call, by_key, tokens);
  });
}

}  // namespace oasis::kernels
