#include "nn/attention/mask/block_finder.h"

#include <ATen/ATen.h>
#include <ATen/ExpandUtils.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <limits>
#include <numeric>
#include <span>

#include "core/work_step.h"
#include "nn/attention/mask/expression_pattern.h"
#include "oasis/core/error.h"

namespace oasis::nn {
namespace {

std::span<const std::int64_t> indices_of(const at::Tensor& tokens) {
  return {tokens.const_data_ptr<std::int64_t>(), static_cast<std::size_t>(tokens.numel())};
}

std::int64_t pieces_of(std::int64_t whole, std::int64_t piece) {
  return (whole + piece - 1) / piece;
}

TokenCoordinates coordinates_of(const at::Tensor& tokens, const TokenGrid& grid) {
  return {tokens.div(grid.per_frame(), "floor"),
          tokens.div(grid.cols, "floor").remainder(grid.rows), tokens.remainder(grid.cols)};
}

/// `any` along an axis of a bool matrix; the reduction of bytes is vectorised, that of bools not.
at::Tensor any_along(const at::Tensor& mask, std::int64_t axis) {
  return mask.view(at::kByte).amax(axis);
}

/// The indices of the rows of a contiguous bool matrix that have an element set. LibTorch's
/// reductions are slow along a short axis.
std::vector<std::int64_t> occupied_rows(const at::Tensor& matrix) {
  std::vector<std::int64_t> rows;
  const std::int64_t width = matrix.size(1);
  const bool* row = matrix.const_data_ptr<bool>();
  for (std::int64_t i = 0, end = matrix.size(0); i < end; ++i, row += width) {
    if (std::memchr(row, 1, static_cast<std::size_t>(width)) != nullptr) rows.push_back(i);
  }
  return rows;
}

/// `pattern.mask`, checked and expanded to `shape`.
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
  return mask.expand(shape).contiguous();
}

/// Throws unless `has_key` `[Q]` is set for each of `queries`. An expression is the user's input,
/// whereas a registered mask is part of the program.
void require_keys(const AttentionPattern& pattern, const TokenGrid& grid, const at::Tensor& queries,
                  const at::Tensor& has_key) {
  if (has_key.min().item<bool>()) return;
  const auto token = queries[has_key.argmin().item<std::int64_t>()].item<std::int64_t>();
  throw Error(is_definition(pattern.name()) ? ExitCode::usage : ExitCode::failed,
              fmt::format("attention pattern '{}': the query at frame {}, row {}, column {} of a "
                          "{}x{}x{} grid attends to no key; let it attend to itself at least",
                          pattern_name(pattern.name()), token / grid.per_frame(),
                          token / grid.cols % grid.rows, token % grid.cols, grid.frames, grid.rows,
                          grid.cols));
}

}  // namespace

void require_tokens(const AttentionPattern& pattern, const TokenGrid& grid) {
  if (std::min({grid.frames, grid.rows, grid.cols}) >= 1) return;
  throw Error(fmt::format("attention pattern '{}': a grid of {}x{}x{} has no tokens",
                          pattern_name(pattern.name()), grid.frames, grid.rows, grid.cols));
}

at::Tensor mask_rows(const AttentionPattern& pattern, const TokenGrid& grid,
                     const at::Tensor& queries) {
  // Each key coordinate has an axis of its own, so a mask's integer arithmetic runs on
  // Q x extent values and only its last logical operators on Q x N.
  const TokenCoordinates key{at::arange(grid.frames, at::kLong).view({1, -1, 1, 1}),
                             at::arange(grid.rows, at::kLong).view({1, 1, -1, 1}),
                             at::arange(grid.cols, at::kLong).view({1, 1, 1, -1})};
  at::Tensor rows = evaluate_mask(pattern, coordinates_of(queries.view({-1, 1, 1, 1}), grid), key,
                                  grid, {queries.size(0), grid.frames, grid.rows, grid.cols})
                        .flatten(1);
  require_keys(pattern, grid, queries, any_along(rows, 1));
  return rows;
}

BlockFinder::BlockFinder(const AttentionPattern& pattern, const TokenGrid& grid, bool transposed)
    : pattern_(pattern),
      grid_(grid),
      extent_{grid.frames, grid.rows, grid.cols},
      transposed_(transposed) {
  require_tokens(pattern, grid);
  table_ = offset_table(pattern, grid);
  if (!table_.defined()) return;
  if (transposed) table_ = table_.flip({0, 1, 2}).contiguous();
  table_rows_ = occupied_rows(table_.flatten(0, 1));
}

BlockFinder::Axes BlockFinder::position(std::int64_t token) const {
  return {token / grid_.per_frame(), token / grid_.cols % grid_.rows, token % grid_.cols};
}

at::Tensor BlockFinder::evaluate(const TokenCoordinates& query, const TokenCoordinates& key,
                                 at::IntArrayRef shape) const {
  return evaluate_mask(pattern_, transposed_ ? key : query, transposed_ ? query : key, grid_,
                       shape);
}

at::Tensor BlockFinder::keys_from_table(const at::Tensor& queries) const {
  const auto [frames, rows, cols] = extent_;
  const at::Tensor seen = at::zeros({grid_.count()}, at::kByte);
  auto* const keys = seen.mutable_data_ptr<std::uint8_t>();
  const auto* const table = static_cast<const std::uint8_t*>(table_.const_data_ptr());
  for (const std::int64_t query : indices_of(queries)) {
    const auto [t, y, x] = position(query);
    for (const std::int64_t table_row : table_rows_) {
      const std::int64_t frame = t + table_row / (2 * rows - 1) - (frames - 1);
      const std::int64_t row = y + table_row % (2 * rows - 1) - (rows - 1);
      if (frame < 0 || frame >= frames || row < 0 || row >= rows) continue;
      const std::uint8_t* from = table + table_row * (2 * cols - 1) + (cols - 1 - x);
      std::uint8_t* to = keys + (frame * rows + row) * cols;
      std::transform(from, from + cols, to, to, std::bit_or<std::uint8_t>());
    }
  }
  return seen.nonzero().flatten();
}

at::Tensor BlockFinder::mask_from_table(const at::Tensor& queries, const at::Tensor& keys) const {
  const auto table_offsets = [this](const at::Tensor& tokens) {
    std::vector<std::int64_t> positions;
    positions.reserve(static_cast<std::size_t>(tokens.numel()));
    for (const std::int64_t token : indices_of(tokens)) {
      const auto [t, y, x] = position(token);
      positions.push_back((t * (2 * grid_.rows - 1) + y) * (2 * grid_.cols - 1) + x);
    }
    return positions;
  };
  const std::vector<std::int64_t> key_offsets = table_offsets(keys);
  at::Tensor mask = at::empty({queries.size(0), keys.size(0)}, at::kBool);
  bool* next = mask.mutable_data_ptr<bool>();
  const bool* const centre = table_.const_data_ptr<bool>() + table_.numel() / 2;
  for (const std::int64_t query : table_offsets(queries)) {
    for (const std::int64_t key : key_offsets) *next++ = centre[key - query];
  }
  return mask;
}

at::Tensor BlockFinder::attended_keys(const at::Tensor& queries) const {
  if (table_.defined()) return keys_from_table(queries);
  // As `mask_rows`, but with the queries along the last axis. Both operands of a mask's logical
  // operators are then contiguous there, and LibTorch vectorises them: eight times as fast.
  const TokenCoordinates key{at::arange(grid_.frames, at::kLong).view({-1, 1, 1, 1}),
                             at::arange(grid_.rows, at::kLong).view({1, -1, 1, 1}),
                             at::arange(grid_.cols, at::kLong).view({1, 1, -1, 1})};
  const at::Tensor by_key = evaluate(coordinates_of(queries.view({1, 1, 1, -1}), grid_), key,
                                     {grid_.frames, grid_.rows, grid_.cols, queries.size(0)});
  return at::tensor(occupied_rows(by_key.flatten(0, 2)), at::kLong);
}

MaskBlock BlockFinder::block(const at::Tensor& queries) const {
  work_step();
  const at::Tensor keys = attended_keys(queries);
  if (keys.numel() == 0) {
    if (!transposed_) require_keys(pattern_, grid_, queries, at::zeros_like(queries));
    return {queries, keys, at::Tensor(), 0};
  }
  const at::Tensor mask = table_.defined() ? mask_from_table(queries, keys)
                                           : evaluate(coordinates_of(queries.unsqueeze(1), grid_),
                                                      coordinates_of(keys.unsqueeze(0), grid_),
                                                      {queries.size(0), keys.size(0)});
  if (!transposed_) require_keys(pattern_, grid_, queries, any_along(mask, 1));
  const auto pairs = mask.count_nonzero().item<std::int64_t>();
  return {queries, keys, pairs == mask.numel() ? at::Tensor() : mask, pairs};
}

/// Every `stride`-th token from `origin` on, `box` of them per axis or up to the border.
at::Tensor BlockFinder::tokens_in_box(const Axes& origin, const Axes& box,
                                      const Axes& stride) const {
  const auto end = [&](std::size_t axis) {
    return std::min(extent_[axis], origin[axis] + box[axis] * stride[axis]);
  };
  std::vector<std::int64_t> tokens;
  for (std::int64_t t = origin[0]; t < end(0); t += stride[0]) {
    for (std::int64_t y = origin[1]; y < end(1); y += stride[1]) {
      for (std::int64_t x = origin[2]; x < end(2); x += stride[2]) {
        tokens.push_back((t * grid_.rows + y) * grid_.cols + x);
      }
    }
  }
  return at::tensor(tokens, at::kLong);
}

/// Per axis, the greatest common divisor of the offsets to the keys of three queries. Only queries
/// that are a multiple of it apart share keys. It affects speed alone.
BlockFinder::Axes BlockFinder::choose_stride() const {
  Axes stride{};
  for (const std::int64_t query : {std::int64_t{0}, grid_.count() / 2, grid_.count() - 1}) {
    const at::Tensor keys = attended_keys(at::full({1}, query, at::kLong));
    const Axes from = position(query);
    for (const std::int64_t key : indices_of(keys)) {
      const Axes to = position(key);
      for (std::size_t axis = 0; axis < 3; ++axis) {
        stride[axis] = std::gcd(stride[axis], to[axis] - from[axis]);
      }
    }
  }
  for (std::int64_t& step : stride) step = std::max<std::int64_t>(step, 1);
  return stride;
}

/// Grows a box in the middle of the grid, each time doubling the axis that leaves the fewest keys
/// per query.
BlockFinder::Axes BlockFinder::choose_box(const Axes& stride, std::int64_t wanted,
                                          std::int64_t most) const {
  Axes extent{};
  for (std::size_t axis = 0; axis < 3; ++axis)
    extent[axis] = pieces_of(extent_[axis], stride[axis]);
  const auto keys_per_query = [&](const Axes& sides) {
    Axes origin{};
    for (std::size_t axis = 0; axis < 3; ++axis) {
      origin[axis] = (extent[axis] - sides[axis]) / 2 / sides[axis] * sides[axis] * stride[axis];
    }
    const at::Tensor inside = tokens_in_box(origin, sides, stride);
    return static_cast<double>(attended_keys(inside).numel()) / static_cast<double>(inside.numel());
  };
  Axes box{1, 1, 1};
  for (std::int64_t tokens = 1; tokens < wanted; tokens = box[0] * box[1] * box[2]) {
    Axes best = box;
    double fewest = std::numeric_limits<double>::infinity();
    for (std::size_t axis = 3; axis-- > 0;) {  // columns win ties: they are adjacent in memory
      Axes grown = box;
      grown[axis] = std::min({2 * box[axis], extent[axis], most * box[axis] / tokens});
      if (grown == box) continue;
      if (const double keys = keys_per_query(grown); keys < fewest) {
        fewest = keys;
        best = grown;
      }
    }
    if (best == box) break;
    box = best;
  }
  for (std::size_t axis = 0; axis < 3; ++axis) {  // equal boxes instead of a sliver at the border
    box[axis] = pieces_of(extent[axis], pieces_of(extent[axis], box[axis]));
  }
  return box;
}

std::vector<at::Tensor> BlockFinder::split(std::int64_t wanted, std::int64_t most) const {
  const Axes stride = choose_stride(), box = choose_box(stride, wanted, most);
  std::vector<at::Tensor> boxes;
  const at::Tensor phases = tokens_in_box({}, stride, {1, 1, 1});
  for (const std::int64_t phase : indices_of(phases)) {
    const at::Tensor origins = tokens_in_box(
        position(phase), extent_, {box[0] * stride[0], box[1] * stride[1], box[2] * stride[2]});
    for (const std::int64_t origin : indices_of(origins)) {
      boxes.push_back(tokens_in_box(position(origin), box, stride));
    }
  }
  return boxes;
}

}  // namespace oasis::nn
