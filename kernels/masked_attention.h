#pragma once

#include <cstdint>

#include "kernels/window_attention.h"

namespace oasis::kernels {

constexpr int kMaskTile = 64;  ///< tokens per tile and per step

constexpr bool is_masked_head_dim(std::int64_t dim) { return dim == 32 || dim == 64 || dim == 128; }

/// An arbitrary attention mask, as tables on the device. Each tile owns up to 64 tokens (queries,
/// or keys if transposed). It iterates in steps of 64 over the other tokens that are paired with at
/// least one of its own. Tokens are gathered by index, so neither queries nor keys need be
/// adjacent. Steps share identical rows of `offsets` and `bits`.
struct MaskTiles {
  int count = 0;
  const int* own = nullptr;         ///< `[count, 64]` token indices, padded with -1
  const int* first_step = nullptr;  ///< `[count + 1]`
  const int* steps = nullptr;       ///< `[steps, 3]`: base token, row of `offsets`, row of `bits`
  const int* offsets = nullptr;     ///< `[rows, 64]`: the step's tokens relative to its base token
  /// `[rows, 64, 2]`: 64 bits per own token. Bit j is set if that token is paired with token j of
  /// the step.
  const std::uint32_t* bits = nullptr;
};

/// Masked attention. It takes the operands of window attention and ignores their window. Heads must
/// have 32, 64 or 128 channels of 16 bits, every token must be 16-byte aligned, and every query
/// must have a key. No atomics are used, so results are bitwise reproducible. Both functions queue
/// their kernels on `stream`, and throw std::invalid_argument for unsupported operands.
void masked_attention_forward(const WindowForward& call, const MaskTiles& by_query, Stream stream);
void masked_attention_backward(const WindowBackward& call, const MaskTiles& by_query,
                               const MaskTiles& by_key, Stream stream);

}  // namespace oasis::kernels
