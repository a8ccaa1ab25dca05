#include "nn/attention/mask/block_finder.h"

#include <ATen/ATen.h>

#include <algorithm>
#include <bit>
#include <iterator>
#include <limits>
#include <numeric>
#include <utility>

#include "core/work_step.h"

namespace oasis::nn {
namespace {

std::int64_t pieces_of(std::int64_t whole, std::int64_t piece) {
  return (whole + piece - 1) / piece;
}

/// The keys that a set of queries attends to. Unlike `KeyFinder`, it takes any number of queries.
struct KeysOfBlock {
  KeysOfBlock(const KeyFinder& finder, const at::Tensor& queries) {
    for (const at::Tensor& some : queries.split(KeyFinder::kMostQueries)) {
      finder.find(indices_of(some), groups.emplace_back());
      const auto known = std::ssize(tokens);
      for (const AttendedKey& key : groups.back()) tokens.push_back(key.token);
      std::inplace_merge(tokens.begin(), tokens.begin() + known, tokens.end());
      tokens.erase(std::unique(tokens.begin(), tokens.end()), tokens.end());
    }
  }

  std::vector<std::vector<AttendedKey>> groups;  ///< the keys of each group of 64 queries
  std::vector<std::int64_t> tokens;              ///< the union of all groups' keys, ascending
};

/// Writes the rows of one group of queries into `mask`, whose columns are the keys `tokens`.
void unpack_rows(const std::vector<AttendedKey>& group, TokenSpan tokens, const at::Tensor& mask) {
  std::vector<std::uint64_t> columns(tokens.size());
  std::size_t column = 0;
  for (const AttendedKey& key : group) {
    while (tokens[column] != key.token) ++column;
    columns[column] = key.queries;
  }
  auto* next = static_cast<std::uint8_t*>(mask.mutable_data_ptr());
  for (std::int64_t query = 0; query < mask.size(0); ++query) {
    for (const std::uint64_t word : columns) *next++ = (word >> query) & 1U;
  }
}

}  // namespace

BlockFinder::BlockFinder(const AttentionPattern& pattern, const TokenGrid& grid, bool transposed)
    : keys_(pattern, grid, transposed), grid_(grid), extent_{grid.frames, grid.rows, grid.cols} {}

at::Tensor BlockFinder::attended_keys(const at::Tensor& queries) const {
  return at::tensor(KeysOfBlock(keys_, queries).tokens);
}

MaskBlock BlockFinder::block(const at::Tensor& queries) const {
  work_step();
  const KeysOfBlock found(keys_, queries);
  MaskBlock block{queries, at::tensor(found.tokens), at::Tensor(), 0};
  for (const auto& group : found.groups) {
    for (const AttendedKey& key : group) block.pairs += std::popcount(key.queries);
  }
  if (block.pairs == queries.numel() * block.keys.numel()) return block;
  block.mask = at::empty({queries.numel(), block.keys.numel()}, at::kBool);
  const std::vector<at::Tensor> rows = block.mask.split(KeyFinder::kMostQueries);
  for (std::size_t i = 0; i < rows.size(); ++i) unpack_rows(found.groups[i], found.tokens, rows[i]);
  return block;
}

/// Returns every `stride`-th token starting at `origin`: `box` tokens per axis, or fewer at the
/// border of the grid.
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

/// Estimates the pattern's dilation per axis, as the greatest common divisor of the offsets from
/// three sample queries to their keys. Only queries that are a multiple of this stride apart share
/// keys. The estimate affects speed, not results.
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
    for (std::size_t axis = 3; axis-- > 0;) {  // prefer columns on a tie: they are contiguous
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
  // Even out the box sizes, so that no thin box remains at the border.
  for (std::size_t axis = 0; axis < 3; ++axis) {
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
