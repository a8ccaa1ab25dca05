#include "nn/attention/pattern_cost.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <string>

#include "core/gpu_generation.h"
#include "kernels/window_tile.h"
#include "nn/attention/builtin_patterns.h"
#include "nn/attention/mask/block_mask.h"
#include "nn/attention/mask/expression_pattern.h"
#include "nn/attention/mask/sparse_block.h"
#include "nn/attention/mask/tiled_attention.h"
#include "nn/attention/window_attention.h"
#include "nn/attention/window_attention_kernel.h"

namespace oasis::nn {
namespace {

double padded_to(std::int64_t extent, std::int64_t multiple) {
  const std::int64_t pieces = (extent + multiple - 1) / multiple;
  return static_cast<double>(pieces * multiple);
}

double window_kernel_pairs(const AttentionPattern& pattern, const AttentionWindow& window,
                           const TokenGrid& grid, c10::Device device, at::ScalarType dtype,
                           std::int64_t head_dim) {
  if (device.is_cpu()) {
    return pattern.pairs({grid.frames, grid.rows, 1}) * padded_to(grid.cols, window_cpu::kLanes) *
           static_cast<double>(std::min(window.cols, 2 * grid.cols - 1));
  }
  const bool tensor_cores = runs_tensor_core_kernels(device) && dtype != at::kFloat &&
                            (head_dim == 64 || head_dim == 128) && window == AttentionWindow{};
  if (!tensor_cores) return pattern.pairs(grid);
  using kernels::window_tile::kHalo;
  constexpr std::int64_t side = kernels::window_tile::kTile;
  return pattern.pairs({grid.frames, 1, 1}) * padded_to(grid.rows, side) *
         padded_to(grid.cols, side) * kHalo * kHalo;
}

}  // namespace

bool disagrees_with_mask(const AttentionPattern& pattern, const TokenGrid& grid) {
  if (is_builtin_pattern(pattern.name()) || is_definition(pattern.name())) return false;
  return std::round(pattern.pairs(grid)) != pattern.AttentionPattern::pairs(grid);
}

double computed_pairs(const AttentionPattern& pattern, const TokenGrid& grid, c10::Device device,
                      at::ScalarType dtype, std::int64_t head_dim) {
  if (const auto window = window_of(pattern)) {
    if (has_window_kernels(device) && !window_runs_as_mask(*window, device, dtype, head_dim)) {
      return window_kernel_pairs(pattern, *window, grid, device, dtype, head_dim);
    }
  } else if (is_builtin_pattern(pattern.name()) || disagrees_with_mask(pattern, grid)) {
    return pattern.pairs(grid);
  }
  if (has_tile_kernels(device, dtype, head_dim)) {
    const TileMask tiles(pattern, grid, c10::kCPU);
    if (tiles.fits()) return static_cast<double>(tiles.computed_pairs());
  }
  const BlockMask blocks(pattern, grid, device);
  std::int64_t pairs = 0;
  for (std::size_t i = 0; i < blocks.size(); ++i) {
    const MaskBlock block = blocks.block(i);
    pairs += is_sparse_block(block, dtype, head_dim) ? block.pairs
                                                     : block.queries.numel() * block.keys.numel();
  }
  return static_cast<double>(pairs);
}

std::int64_t mask_cache_bytes(const HeadPatterns& heads, std::int64_t tokens) {
  std::set<std::string> masked;
  for (const auto& row : heads) masked.insert(row.begin(), row.end());
  std::erase_if(masked, is_builtin_pattern);
  // A mask takes one byte per pair, and its indices take less than one more.
  const std::int64_t side = std::min(tokens, kMaskCacheBytes);
  return std::ssize(masked) * std::min(kMaskCacheBytes, 2 * side * side);
}

}  // namespace oasis::nn
