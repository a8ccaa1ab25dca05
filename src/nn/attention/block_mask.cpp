#include "nn/attention/block_mask.h"

#include <ATen/ATen.h>
#include <ATen/ExpandUtils.h>
#include <c10/core/InferenceMode.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <iterator>
#include <limits>

#include "oasis/core/error.h"

namespace oasis::nn {
namespace {

/// Queries per block, at least; a block has fewer than twice as many. Small blocks waste less
/// arithmetic on masked pairs, large ones need fewer kernel launches.
constexpr std::int64_t kCpuBlockQueries = 96;
constexpr std::int64_t kGpuBlockQueries = 384;

/// Frames, rows and columns.
using BoxExtent = std::array<std::int64_t, 3>;

TokenCoordinates coordinates_of(const at::Tensor& tokens, const TokenGrid& grid) {
  return {tokens.div(grid.per_frame(), "floor"),
          tokens.div(grid.cols, "floor").remainder(grid.rows), tokens.remainder(grid.cols)};
}

/// `any` along an axis of a bool matrix; the reduction of bytes is vectorised, that of bools not.
at::Tensor any_along(const at::Tensor& mask, std::int64_t axis) {
  return mask.view(at::kByte).amax(axis);
}

/// `pattern.mask`, checked and expanded to `shape`, as a matrix with `shape[0]` rows.
at::Tensor evaluate_mask(const AttentionPattern& pattern, const TokenCoordinates& query,
                         const TokenCoordinates& key, const TokenGrid& grid,
                         at::IntArrayRef shape) {
  const at::Tensor mask = pattern.mask(query, key, grid);
  if (!mask.defined() || mask.scalar_type() != at::kBool || !mask.is_cpu() ||
      !at::is_expandable_to(mask.sizes(), shape)) {
    throw Error(
        fmt::format("attention pattern '{}': mask() must return a bool tensor on the CPU that "
                    "broadcasts to the shape of the coordinates",
                    pattern.name()));
  }
  return mask.expand(shape).contiguous().view({shape[0], -1});
}

/// Throws unless `has_key` `[Q]` is set for each of `queries`.
void require_keys(const AttentionPattern& pattern, const TokenGrid& grid, const at::Tensor& queries,
                  const at::Tensor& has_key) {
  if (has_key.min().item<bool>()) return;
  const auto token = queries[has_key.argmin().item<std::int64_t>()].item<std::int64_t>();
  throw Error(
      fmt::format("attention pattern '{}': the query at frame {}, row {}, column {} of a "
                  "{}x{}x{} grid attends to no key; let it attend to itself at least",
                  pattern.name(), token / grid.per_frame(), token / grid.cols % grid.rows,
                  token % grid.cols, grid.frames, grid.rows, grid.cols));
}

/// The keys that at least one of `queries` attends to.
at::Tensor attended_keys(const AttentionPattern& pattern, const TokenGrid& grid,
                         const at::Tensor& queries) {
  // As `mask_rows`, but with the queries along the last axis. Both operands of a mask's logical
  // operators are then contiguous there, and LibTorch vectorises them: eight times as fast.
  const TokenCoordinates key{at::arange(grid.frames, at::kLong).view({-1, 1, 1, 1}),
                             at::arange(grid.rows, at::kLong).view({1, -1, 1, 1}),
                             at::arange(grid.cols, at::kLong).view({1, 1, -1, 1})};
  const std::int64_t count = queries.size(0);
  const at::Tensor by_key =
      evaluate_mask(pattern, coordinates_of(queries.view({1, 1, 1, -1}), grid), key, grid,
                    {grid.frames, grid.rows, grid.cols, count});
  // LibTorch's reductions are slow along so short an axis.
  std::vector<std::int64_t> keys;
  const bool* row = by_key.const_data_ptr<bool>();
  for (std::int64_t token = 0, end = grid.count(); token < end; ++token, row += count) {
    if (std::memchr(row, 1, static_cast<std::size_t>(count)) != nullptr) keys.push_back(token);
  }
  return at::tensor(keys, at::kLong);
}

/// The block of `queries`, on the CPU.
BlockMask::Block evaluate_block(const AttentionPattern& pattern, const TokenGrid& grid,
                                const at::Tensor& queries) {
  const at::Tensor keys = attended_keys(pattern, grid, queries);
  if (keys.numel() == 0) require_keys(pattern, grid, queries, at::zeros_like(queries));
  const at::Tensor mask =
      evaluate_mask(pattern, coordinates_of(queries.unsqueeze(1), grid),
                    coordinates_of(keys.unsqueeze(0), grid), grid, {queries.size(0), keys.size(0)});
  require_keys(pattern, grid, queries, any_along(mask, 1));
  const bool full = mask.view(at::kByte).min().item<bool>();
  return {queries, keys, full ? at::Tensor() : mask};
}

BlockMask::Block block_on(c10::Device device, const BlockMask::Block& block) {
  return {block.queries.to(device), block.keys.to(device),
          block.mask.defined() ? block.mask.to(device) : block.mask};
}

/// The part of `tokens` `[frames, rows, cols]` in a box, flattened. The box ends at the border.
at::Tensor tokens_in_box(const at::Tensor& tokens, const BoxExtent& origin, const BoxExtent& box) {
  return tokens.slice(0, origin[0], origin[0] + box[0])
      .slice(1, origin[1], origin[1] + box[1])
      .slice(2, origin[2], origin[2] + box[2])
      .flatten();
}

/// Grows a box in the middle of the grid to `queries` tokens, each time doubling the axis that
/// leaves the fewest keys per query.
BoxExtent choose_box(const AttentionPattern& pattern, const TokenGrid& grid,
                     const at::Tensor& tokens, std::int64_t queries) {
  const BoxExtent extent{grid.frames, grid.rows, grid.cols};
  const auto keys_per_query = [&](const BoxExtent& sides) {
    BoxExtent origin{};
    for (std::size_t axis = 0; axis < 3; ++axis) {
      origin[axis] = (extent[axis] - sides[axis]) / 2 / sides[axis] * sides[axis];
    }
    const at::Tensor inside = tokens_in_box(tokens, origin, sides);
    return static_cast<double>(attended_keys(pattern, grid, inside).numel()) /
           static_cast<double>(inside.numel());
  };
  BoxExtent box{1, 1, 1};
  while (box[0] * box[1] * box[2] < queries && box != extent) {
    BoxExtent best = box;
    double fewest = std::numeric_limits<double>::infinity();
    for (std::size_t axis = 3; axis-- > 0;) {  // columns win ties: they are adjacent in memory
      if (box[axis] == extent[axis]) continue;
      BoxExtent grown = box;
      grown[axis] = std::min(2 * box[axis], extent[axis]);
      if (const double keys = keys_per_query(grown); keys < fewest) {
        fewest = keys;
        best = grown;
      }
    }
    box = best;
  }
  for (std::size_t axis = 0; axis < 3; ++axis) {  // equal boxes instead of a sliver at the border
    const std::int64_t count = (extent[axis] + box[axis] - 1) / box[axis];
    box[axis] = (extent[axis] + count - 1) / count;
  }
  return box;
}

/// The queries of each block.
std::vector<at::Tensor> split_queries(const AttentionPattern& pattern, const TokenGrid& grid,
                                      std::int64_t queries) {
  const auto tokens = at::arange(grid.count(), at::kLong).view({grid.frames, grid.rows, grid.cols});
  const BoxExtent box = choose_box(pattern, grid, tokens, queries);
  std::vector<at::Tensor> blocks;
  for (std::int64_t frame = 0; frame < grid.frames; frame += box[0]) {
    for (std::int64_t row = 0; row < grid.rows; row += box[1]) {
      for (std::int64_t col = 0; col < grid.cols; col += box[2]) {
        blocks.push_back(tokens_in_box(tokens, {frame, row, col}, box).contiguous());
      }
    }
  }
  return blocks;
}

}  // namespace

at::Tensor mask_rows(const AttentionPattern& pattern, const TokenGrid& grid,
                     const at::Tensor& queries) {
  // Each key coordinate has an axis of its own, so a mask's integer arithmetic runs on
  // Q x extent values and only its last logical operators on Q x N.
  const TokenCoordinates key{at::arange(grid.frames, at::kLong).view({1, -1, 1, 1}),
                             at::arange(grid.rows, at::kLong).view({1, 1, -1, 1}),
                             at::arange(grid.cols, at::kLong).view({1, 1, 1, -1})};
  at::Tensor rows = evaluate_mask(pattern, coordinates_of(queries.view({-1, 1, 1, 1}), grid), key,
                                  grid, {queries.size(0), grid.frames, grid.rows, grid.cols});
  require_keys(pattern, grid, queries, any_along(rows, 1));
  return rows;
}

BlockMask::BlockMask(const AttentionPattern& pattern, const TokenGrid& grid, c10::Device device,
                     std::int64_t cache_bytes)
    : pattern_(pattern), grid_(grid), device_(device) {
  if (std::min({grid.frames, grid.rows, grid.cols}) < 1) {
    throw Error(fmt::format("attention pattern '{}': a grid of {}x{}x{} has no tokens",
                            pattern.name(), grid.frames, grid.rows, grid.cols));
  }
  const c10::InferenceMode usable_in_training(false);
  queries_ = split_queries(pattern, grid, device.is_cpu() ? kCpuBlockQueries : kGpuBlockQueries);
  bool fits = true;
  for (const at::Tensor& queries : queries_) {
    const Block next = evaluate_block(pattern, grid, queries);
    auto size = static_cast<std::int64_t>(queries.nbytes() + next.keys.nbytes());
    if (next.mask.defined()) {
      pairs_ += next.mask.count_nonzero().item<std::int64_t>();
      size += next.mask.numel();
    } else {
      pairs_ += queries.numel() * next.keys.numel();
    }
    fits = fits && bytes_ + size <= cache_bytes;
    if (!fits) continue;
    stored_.push_back(block_on(device, next));
    bytes_ += size;
  }
}

BlockMask::Block BlockMask::block(std::size_t index) const {
  if (index < stored_.size()) return stored_[index];
  return block_on(device_, evaluate_block(pattern_, grid_, queries_.at(index)));
}

std::shared_ptr<const BlockMask> BlockMaskCache::get(const AttentionPattern& pattern,
                                                     const TokenGrid& grid, c10::Device device) {
  const std::lock_guard lock(mutex_);
  const auto found = std::ranges::find_if(
      masks_, [&](const auto& mask) { return mask->grid() == grid && mask->device() == device; });
  if (found != masks_.end()) {
    masks_.splice(masks_.begin(), masks_, found);
    return masks_.front();
  }
  masks_.push_front(std::make_shared<const BlockMask>(pattern, grid, device, cache_bytes_));
  std::int64_t bytes = 0;
  for (auto mask = masks_.begin(); mask != masks_.end();) {
    const bool here = (*mask)->device() == device;
    if (here) bytes += (*mask)->bytes();
    mask = here && bytes > cache_bytes_ ? masks_.erase(mask) : std::next(mask);
  }
  return masks_.front();
}

}  // namespace oasis::nn
