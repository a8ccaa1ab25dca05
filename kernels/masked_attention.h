#pragma once

#include <cstdint>

#include "kernels/window_attention.h"

namespace oasis::kernels {

constexpr int kMaskTile = 64;  ///< tokens of a tile, and of a step

constexpr bool is_masked_head_dim(std::int64_t dim) { return dim == 32 || dim == 64 || dim == 128; }

/// Any mask, as tables on the device. Each tile of own tokens (queries, or keys if transposed)
/// passes in steps over the other tokens that at least one of them is paired with. Tokens are
/// gathered by index, so neither kind need be adjacent. Steps share equal rows of the last two.
struct MaskTiles {
  int count = 0;
  const int* own = nullptr;         ///< `[count, 64]` tokens; -1 where a tile is not full
  const int* first_step = nullptr;  ///< `[count + 1]`
  const int* steps = nullptr;       ///< `[steps, 3]`: a token, a row of `offsets`, a row of `bits`
  const int* offsets = nullptr;     ///< `[rows, 64]`, from that token to the step's tokens
  /// `[rows, 64, 2]`: bit j of an own token's 64 is set if it is paired with the step's token j.
  const std::uint32_t* bits = nullptr;
};

/// Attention under a mask, with the operands of window attention; their window is not read. Heads
/// have 32, 64 or 128 channels of 16 bits, every token begins on a 16-byte boundary, and every
/// query has a key. Nothing is added atomically, so every run gives the same bits. Both queue their
/// kernels on `stream`, and throw std::invalid_argument for other operands.
void masked_attention_forward(const WindowForward& call, const MaskTiles& by_query, Stream stream);
void masked_attention_backward(const WindowBackward& call, const MaskTiles& by_query,
                               const MaskTiles& by_key, Stream stream);

}  // namespace oasis::kernels
