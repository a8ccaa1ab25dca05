#pragma once

#include <device_intrinsics.h>

#include "kernels/mma_rows.cuh"
#include "kernels/window_attention.h"
#include "kernels/window_tile.h"

/// A loop unrolled by so much, and one that stays a loop: unrolled, what every round computes anew
/// would crowd the registers.
#ifdef __CUDACC__
#define OASIS_WINDOW_PRAGMA(text) _Pragma(#text)
#define OASIS_UNROLL_BY(count) OASIS_WINDOW_PRAGMA(unroll count)
#else
#define OASIS_UNROLL_BY(count)
#endif
#define OASIS_KEEP_LOOP OASIS_UNROLL_BY(1)

/// What the tensor-core window kernels share: where a block stands, its loads, fragments and
/// stores.
namespace oasis::kernels::window_tile {

using Block = BlockShape<2, 2>;  ///< 1 x 8 x 8 own tokens, 12 x 12 tokens of halo, four warps

struct Grid {
  int frames = 0;
  int rows = 0;
  int cols = 0;

  OASIS_DEVICE int tokens() const { return frames * rows * cols; }
};

inline Grid grid_of(const WindowProblem& problem) {
  return {problem.frames, problem.rows, problem.cols};
}

/// Blocks that cover one frame.
OASIS_TILE_FUNCTION int tiles_of(const Grid& grid) {
  return ((grid.rows + Block::kRows - 1) / Block::kRows) *
         ((grid.cols + Block::kCols - 1) / Block::kCols);
}

/// One block per tile of a frame (x), head (y) and batch entry (z); neighbouring tiles follow each
/// other, so that their halos meet in the L2 cache.
inline Index3 blocks_of(const WindowProblem& problem) {
  return {problem.frames * tiles_of(grid_of(problem)), problem.heads, problem.batch};
}

/// Where a block and the calling warp stand.
struct Place {
  int frame;
  int block_row;  ///< grid row and column of the block's first own token
  int block_col;
  int warp_row;  ///< the warp's tile within the block
  int warp_col;

  OASIS_DEVICE int tile_row() const { return block_row + warp_row; }
  OASIS_DEVICE int tile_col() const { return block_col + warp_col; }
  /// Whether the warp owns any token; a whole warp agrees.
  OASIS_DEVICE bool active(const Grid& grid) const {
    return tile_row() < grid.rows && tile_col() < grid.cols;
  }
  /// The grid index of an own token of the warp, or -1 past the border.
  OASIS_DEVICE int token(const Grid& grid, int slot) const {
    const int row = tile_row() + slot_row(slot), col = tile_col() + slot_col(slot);
    if (row >= grid.rows || col >= grid.cols) return -1;
    return (frame * grid.rows + row) * grid.cols + col;
  }
};

/// A warp's place, the frame left at 0.
OASIS_DEVICE Place place_of_tile(const Grid& grid, int tile, int warp) {
  const int across = (grid.cols + Block::kCols - 1) / Block::kCols;
  Place place;
  place.frame = 0;
  place.block_row = tile / across * Block::kRows;
  place.block_col = tile % across * Block::kCols;
  place.warp_row = Block::warp_row(warp);
  place.warp_col = Block::warp_col(warp);
  return place;
}

OASIS_DEVICE Place place_of_block(const Grid& grid) {
  const int tiles = tiles_of(grid);
  Place place = place_of_tile(grid, block_index().x % tiles, warp_index());
  place.frame = block_index().x / tiles;
  return place;
}

/// Starts the copy of one frame's halo of the block; tokens outside the grid become zeros.
///
/// Eight threads share a token and copy 128 contiguous bytes at a time, so each thread computes one
/// address per token, and its other chunks lie at constant offsets. A few passes of the block's
/// threads fill four halo rows, after which a thread's columns repeat.
///
/// With `kUnrolled`, the compiler computes the addresses once for all frames. That takes registers
/// that the backward kernels do not have.
template <int kDim, int kThreads = Block::kThreads, bool kUnrolled = false, class Half>
OASIS_DEVICE void load_halo(SharedPtr<Half> tile, const Rows<const Half>& rows, const Grid& grid,
                            const Place& place, int frame) {
  constexpr int kThreadsPerToken = 8;
  constexpr int kTokensAtOnce = kThreads / kThreadsPerToken;
  constexpr int kRowsAtOnce = 4;
  constexpr int kPasses = kRowsAtOnce * Block::kHaloCols / kTokensAtOnce;
  [[maybe_unused]] constexpr int kUnroll = kUnrolled ? kPasses : 1;
  static_assert(kPasses * kTokensAtOnce == kRowsAtOnce * Block::kHaloCols, "passes fill the rows");
  static_assert(Block::kHaloRows % kRowsAtOnce == 0, "every thread copies the same number");
  static_assert(kTokensAtOnce % 8 == 0, "all tokens of a thread have the same swizzle");
  const int first_token = thread_index() / kThreadsPerToken;
  const int chunk = thread_index() % kThreadsPerToken;
  const SharedPtr<Half> first_target = tile + swizzled_offset<kDim>(first_token, chunk);
  const Half* plane = rows.first + chunk * kChunk +
                      static_cast<std::int64_t>(frame) * grid.rows * grid.cols * rows.stride;
  OASIS_UNROLL_BY(kUnroll)
  for (int pass = 0; pass < kPasses; ++pass) {
    const int token = pass * kTokensAtOnce + first_token;
    const int row = halo_position(place.block_row, token / Block::kHaloCols);
    const int col = halo_position(place.block_col, token % Block::kHaloCols);
    const bool col_inside = col >= 0 && col < grid.cols;
    OASIS_UNROLL
    for (int i = 0; i < Block::kHaloRows; i += kRowsAtOnce) {
      const bool inside = col_inside && row + i >= 0 && row + i < grid.rows;
      const Half* source = plane + (inside ? (row + i) * grid.cols + col : 0) * rows.stride;
      const SharedPtr<Half> target =
          first_target + (pass * kTokensAtOnce + i * Block::kHaloCols) * kDim;
      OASIS_UNROLL
      for (int channel = 0; channel < kDim; channel += kThreadsPerToken * kChunk) {
        cp_async_16(target + channel, source + channel, inside ? 16 : 0);
      }
    }
  }
}

/// Starts the copy of the block's own tokens, warp after warp in slot order.
template <int kDim, class Half>
OASIS_DEVICE void load_own(SharedPtr<Half> tile, const Rows<const Half>& rows, const Grid& grid,
                           const Place& place) {
  constexpr int kChunks = kDim / kChunk;
  constexpr int kTokensAtOnce = Block::kThreads / kChunks;
  const int chunk = thread_index() % kChunks;
  const Half* plane = rows.first + chunk * kChunk +
                      static_cast<std::int64_t>(place.frame) * grid.rows * grid.cols * rows.stride;
  OASIS_KEEP_LOOP
  for (int pass = 0; pass < Block::kWarps * kSlots / kTokensAtOnce; ++pass) {
    const int token = pass * kTokensAtOnce + thread_index() / kChunks;
    const int warp = token / kSlots, slot = token % kSlots;
    const int row = place.block_row + Block::warp_row(warp) + slot_row(slot);
    const int col = place.block_col + Block::warp_col(warp) + slot_col(slot);
    const bool inside = row < grid.rows && col < grid.cols;
    const int index = inside ? row * grid.cols + col : 0;
    cp_async_16(tile + swizzled_offset<kDim>(token, chunk), plane + index * rows.stride,
                inside ? 16 : 0);
  }
}

/// A fragments of the warp's own tokens: 16 slots x kDim channels.
template <int kDim, class Half>
OASIS_DEVICE void own_fragments(std::uint32_t (&a)[kDim / 16][4], SharedPtr<Half> tile) {
  const int lane = lane_index();
  const int token = warp_index() * kSlots + lane % 16;
  OASIS_UNROLL
  for (int step = 0; step < kDim / 16; ++step) {
    ldmatrix_x4(a[step], tile + swizzled_offset<kDim>(token, 2 * step + lane / 16));
  }
}

/// B fragments of halo tokens for a product that sums over channels: the 8 tokens of one halo row
/// are the columns. Constants are exchanged into one offset per lane.
template <int kDim>
struct ChannelFragments {
  int offset;  ///< of the lane's row of the first matrix

  OASIS_DEVICE explicit ChannelFragments(const Place& place) {
    static_assert(Block::kHaloCols % 8 == 4, "chunk exchange flips with every halo row");
    const int lane = lane_index();
    const int token = Block::halo_token(place.warp_row, place.warp_col, 0, lane % 8);
    offset = swizzled_offset<kDim>(token, lane / 8);
  }

  /// Halo row `i`, channels 32 `pair`.. +31: `b` holds two k16 steps of two registers. `tile` may
  /// begin at any even halo row.
  template <class Half>
  OASIS_DEVICE void load(std::uint32_t (&b)[4], SharedPtr<Half> tile, int i, int pair) const {
    const int exchanged = offset ^ (((pair ^ i) & 1) * 4 * kChunk);
    ldmatrix_x4(b, tile + (exchanged + i * Block::kHaloCols * kDim + pair / 2 * 8 * kChunk));
  }
};

/// B fragments of halo tokens for a product that sums over tokens: two halo rows are one k16 step,
/// channels are the columns.
template <int kDim>
struct TokenFragments {
  int offset;  ///< of the lane's row of the first matrix

  OASIS_DEVICE explicit TokenFragments(const Place& place) {
    const int lane = lane_index();
    const int matrix = lane / 8;
    const int token = Block::halo_token(place.warp_row, place.warp_col, matrix % 2, lane % 8);
    offset = swizzled_offset<kDim>(token, matrix / 2);
  }

  /// The first two halo rows of `tile`, which may begin at any even one, channels 16 `pair`.. +15:
  /// two n8 tiles of two registers.
  template <class Half>
  OASIS_DEVICE void load(std::uint32_t (&b)[4], SharedPtr<Half> tile, int pair) const {
    const int exchanged = offset ^ (pair % 4 * 2 * kChunk);
    ldmatrix_x4_trans(b, tile + (exchanged + pair / 4 * 8 * kChunk));
  }
};

/// Which of its products with the halo a lane keeps: own rows lane / 4 and lane / 4 + 8, columns
/// 2 (lane % 4) and the next of every n8 tile. One register, for those are scarce.
struct LaneMask {
  /// Bits 0..7: halo rows for the first own row; 8..15: for the second; 16..23: halo rows that lie
  /// in the grid (the whole warp agrees); 24, 25: the two columns.
  unsigned bits;

  OASIS_DEVICE LaneMask(const Grid& grid, const Place& place) {
    const int lane = lane_index();
    const unsigned inside = inside_bits(place.tile_row(), grid.rows);
    const unsigned first = reach_bits(slot_row(lane_slot(lane, 0))) & inside;
    const unsigned second = reach_bits(slot_row(lane_slot(lane, 1))) & inside;
    const unsigned near = attended_bits(slot_col(lane_slot(lane, 0)), place.tile_col(), grid.cols);
    const unsigned cols = (near >> lane_halo_col(lane, 0)) & 3U;
    bits = first | second << 8 | inside << 16 | cols << 24;
  }

  OASIS_DEVICE bool keeps(int i, int half, int e) const {
    return (bits & (1U << (i + 8 * half))) != 0 && (bits & (1U << (24 + e))) != 0;
  }
  /// `keeps` of the halo rows from `first` on, for RunningSoftmax.
  OASIS_DEVICE auto from(int first) const {
    return [=, *this](int i, int half, int e) { return keeps(first + i, half, e); };
  }
  /// Whether halo rows i and i + 1 hold anything.
  OASIS_DEVICE bool pair_inside(int i) const { return (bits & (3U << (16 + i))) != 0; }
};

/// One halo row of scores: 16 own tokens x 8 halo tokens, summed over channels.
template <int kDim, class Half>
OASIS_DEVICE void multiply_channels(float (&d)[4], const std::uint32_t (&own)[kDim / 16][4],
                                    SharedPtr<Half> tile, const ChannelFragments<kDim>& halo,
                                    int i) {
  OASIS_UNROLL
  for (int pair = 0; pair < kDim / 32; ++pair) {
    std::uint32_t b[4];
    halo.load(b, tile, i, pair);
    mma_m16n8k16<Half>(d, own[2 * pair], b[0], b[1]);
    mma_m16n8k16<Half>(d, own[2 * pair + 1], b[2], b[3]);
  }
}

/// d += weights * halo, summed over the tokens of the first two halo rows of `tile`.
template <int kDim, class Half>
OASIS_DEVICE void multiply_tokens(float (&d)[kDim / 8][4], const std::uint32_t (&weights)[4],
                                  SharedPtr<Half> tile, const TokenFragments<kDim>& halo) {
  OASIS_UNROLL
  for (int pair = 0; pair < kDim / 16; ++pair) {
    std::uint32_t b[4];
    halo.load(b, tile, pair);
    mma_m16n8k16<Half>(d[2 * pair], weights, b[0], b[1]);
    mma_m16n8k16<Half>(d[2 * pair + 1], weights, b[2], b[3]);
  }
}

/// Writes the warp's 16 x kDim result, times `factor` per own row of the lane.
template <int kDim, class Half>
OASIS_DEVICE void store_own(const Rows<Half>& rows, const float (&d)[kDim / 8][4],
                            const float (&factor)[2], const Grid& grid, const Place& place) {
  OASIS_UNROLL
  for (int half = 0; half < 2; ++half) {
    const int token = place.token(grid, lane_slot(lane_index(), half));
    store_row<kDim>(rows.at(token), d, half, factor[half]);
  }
}

/// Elements from one halo row to the next.
template <int kDim>
OASIS_TILE_FUNCTION int halo_row_size() {
  return Block::kHaloCols * kDim;
}

/// Bytes of one halo plane in shared memory.
template <int kDim>
OASIS_TILE_FUNCTION int plane_bytes() {
  return Block::kHaloTokens * kDim * 2;
}

OASIS_TILE_FUNCTION int first_frame(int frame) {
  return frame > kReachFrames ? frame - kReachFrames : 0;
}
OASIS_TILE_FUNCTION int last_frame(int frame, int frames) {
  return frame + kReachFrames < frames ? frame + kReachFrames : frames - 1;
}

}  // namespace oasis::kernels::window_tile
