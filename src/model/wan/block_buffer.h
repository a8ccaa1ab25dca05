#pragma once

#include <c10/core/ScalarType.h>

#include <cstddef>
#include <cstdint>

#include "checkpoint/tensor_file.h"
#include "model/wan/wan_dit_block.h"
#include "oasis/model/wan_dit_config.h"

namespace oasis::model {

/// Memory for one block's weights, into which the blocks of a DiT are read from its file in turn.
/// Each block is prepared as in a DiT that is loaded whole, so it computes the same bits. A buffer
/// serves for one pass, either of folding or of running, and a result is valid until the next call.
class BlockBuffer {
 public:
  /// `file` must outlive the buffer.
  BlockBuffer(const WanDitConfig& config, at::ScalarType dtype, const checkpoint::TensorFile& file);

  /// Returns block `index` as it is stored. Throws `oasis::Error` if a weight is not finite.
  const WanDitBlock& read_for_folding(std::size_t index);

  /// Returns block `index` ready for `forward_folded`, with sorted heads and packed weights. It
  /// gets the attention patterns and hooks of `outline`, whose own weights are not used.
  const WanDitBlock& read_for_running(std::size_t index, const WanDitBlock& outline);

  /// Returns the most memory that a buffer for the block `outline` holds at a time.
  static std::int64_t peak_bytes(const WanDitBlock& outline);

 private:
  void read(std::size_t index, bool check_values);

  const checkpoint::TensorFile& file_;
  WanDitBlock block_;
};

}  // namespace oasis::model
