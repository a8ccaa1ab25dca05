#include "nn/attention/mask/key_finder.h"

#include <ATen/ATen.h>
#include <ATen/ExpandUtils.h>
#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <cstring>
#include <numeric>

#include "nn/attention/mask/expression_bounds.h"
#include "nn/attention/mask/expression_pattern.h"
#include "oasis/core/error.h"

namespace oasis::nn {
namespace {

TokenCoordinates coordinates_of(const at::Tensor& tokens, const TokenGrid& grid) {
  return {tokens.div(grid.per_frame(), "floor"),
          tokens.div(grid.cols, "floor").remainder(grid.rows), tokens.remainder(grid.cols)};
}

/// Calls `pattern.mask`, validates the result and expands it to `shape`.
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

/// This is a usage error for an expression, which the user wrote, and a failure for a registered
/// mask, which is part of the program.
[[noreturn]] void throw_no_key(const AttentionPattern& pattern, const TokenGrid& grid,
                               std::int64_t token) {
  throw Error(is_definition(pattern.name()) ? ExitCode::usage : ExitCode::failed,
              fmt::format("attention pattern '{}': the query at frame {}, row {}, column {} of a "
                          "{}x{}x{} grid attends to no key; let it attend to itself at least",
                          pattern_name(pattern.name()), token / grid.per_frame(),
                          token / grid.cols % grid.rows, token % grid.cols, grid.frames, grid.rows,
                          grid.cols));
}

/// Returns a word whose lowest `count` bits are set. `count` is 1 to 64.
std::uint64_t lowest_bits(std::size_t count) { return ~std::uint64_t{0} >> (64 - count); }

/// Packs 64 bools into bits. The multiplication gathers the lowest bits of eight bytes in the
/// highest byte.
std::uint64_t packed_bools(const bool* values) {
  static_assert(std::endian::native == std::endian::little);
  std::uint64_t word = 0;
  for (int first = 0; first < 64; first += 8) {
    std::uint64_t bytes = 0;
    std::memcpy(&bytes, values + first, sizeof bytes);
    word |= (bytes * 0x0102040810204080U >> 56) << first;
  }
  return word;
}

/// Converts an offset table to 64-bit words for runs of queries that are `step` columns apart. Bit
/// i of a word is the mask for query i of the run.
std::vector<std::uint64_t> table_for_runs(const at::Tensor& table, std::int64_t step) {
  const bool* selected = table.const_data_ptr<bool>();
  std::vector<std::uint64_t> words(selected, selected + table.numel());
  const std::int64_t width = table.size(2);
  for (auto row = words.begin(); row != words.end(); row += width) {
    for (std::int64_t x = step; x < width; ++x) row[x] |= row[x - step] << 1;
  }
  return words;
}

TokenBox bounding_box(TokenSpan tokens, const TokenGrid& grid) {
  TokenBox box{{{grid.frames, 0}, {grid.rows, 0}, {grid.cols, 0}}};
  for (const std::int64_t token : tokens) {
    const auto at = token_position(token, grid);
    for (std::size_t axis = 0; axis < 3; ++axis) {
      box[axis] = {std::min(box[axis].low, at[axis]), std::max(box[axis].high, at[axis])};
    }
  }
  return box;
}

/// Narrows down which keys a box of queries can attend to, by interval arithmetic on the
/// expression.
struct KeyCandidates {
  KeyCandidates(const MaskExpression* expression, const TokenBox& queries, const TokenGrid& grid,
                bool transposed) {
    const auto coverage = [&](std::int64_t frame, std::size_t axis, Interval part) {
      if (expression == nullptr) return Coverage::unknown;
      TokenBox keys{{{frame, frame}, {0, grid.rows - 1}, {0, grid.cols - 1}}};
      keys[axis] = part;
      return expression_coverage(*expression, transposed ? keys : queries,
                                 transposed ? queries : keys, grid);
    };
    for (std::int64_t frame = 0; frame < grid.frames; ++frame) {
      frames.push_back(coverage(frame, 0, {frame, frame}));
      if (frames.back() == Coverage::unknown) undecided[0].push_back(frame);
    }
    const auto bisect = [&](const auto& again, std::size_t axis, Interval part) -> void {
      const auto is_empty = [&](std::int64_t frame) {
        return coverage(frame, axis, part) == Coverage::none;
      };
      if (std::ranges::all_of(undecided[0], is_empty)) return;
      if (part.low == part.high) return undecided[axis].push_back(part.low);
      const std::int64_t middle = std::midpoint(part.low, part.high);
      again(again, axis, {part.low, middle});
      again(again, axis, {middle + 1, part.high});
    };
    bisect(bisect, 1, {0, grid.rows - 1});
    bisect(bisect, 2, {0, grid.cols - 1});
  }

  std::vector<Coverage> frames;
  /// The frames whose coverage is unknown, and the rows and columns in which those frames may have
  /// keys.
  std::array<std::vector<std::int64_t>, 3> undecided;
};

}  // namespace

void require_tokens(const AttentionPattern& pattern, const TokenGrid& grid) {
  if (std::min({grid.frames, grid.rows, grid.cols}) >= 1) return;
  throw Error(fmt::format("attention pattern '{}': a grid of {}x{}x{} has no tokens",
                          pattern_name(pattern.name()), grid.frames, grid.rows, grid.cols));
}

at::Tensor mask_rows(const AttentionPattern& pattern, const TokenGrid& grid,
                     const at::Tensor& queries) {
  // Each key coordinate gets its own tensor dimension. The mask's integer arithmetic then runs on Q
  // x extent values, and only its final logical operators run on all Q x N pairs.
  const TokenCoordinates key{at::arange(grid.frames, at::kLong).view({1, -1, 1, 1}),
                             at::arange(grid.rows, at::kLong).view({1, 1, -1, 1}),
                             at::arange(grid.cols, at::kLong).view({1, 1, 1, -1})};
  at::Tensor rows = evaluate_mask(pattern, coordinates_of(queries.view({-1, 1, 1, 1}), grid), key,
                                  grid, {queries.size(0), grid.frames, grid.rows, grid.cols})
                        .flatten(1);
  // `amax` of bytes is vectorised, whereas `any` of bools is not.
  const at::Tensor has_key = rows.view(at::kByte).amax(1);
  if (!has_key.min().item<bool>()) {
    throw_no_key(pattern, grid,
                 queries[has_key.argmin().item<std::int64_t>()].item<std::int64_t>());
  }
  return rows;
}

KeyFinder::KeyFinder(const AttentionPattern& pattern, const TokenGrid& grid, bool transposed)
    : pattern_(pattern), grid_(grid), transposed_(transposed) {
  require_tokens(pattern, grid);
  at::Tensor table = offset_table(pattern, grid);
  if (!table.defined()) {
    const TokenCoordinates first = coordinates_of(at::zeros({1}, at::kLong), grid);
    // This call throws if the expression may overflow, in which case its bounds may overflow too.
    pattern.mask(first, first, grid);
    return;
  }
  if (transposed) table = table.flip({0, 1, 2}).contiguous();
  const bool* selected = table.const_data_ptr<bool>();
  row_selects_.resize(static_cast<std::size_t>(table.size(0) * table.size(1)));
  for (char& selects : row_selects_) {
    for (std::int64_t dx = 1 - grid.cols; dx < grid.cols; ++dx) {
      if (!*selected++) continue;
      selects = 1;
      dilation_ = std::gcd(dilation_, dx);
    }
  }
  adjacent_ = table_for_runs(table, 1);
  if (dilation_ > 1) dilated_ = table_for_runs(table, dilation_);
}

void KeyFinder::find(TokenSpan queries, std::vector<AttendedKey>& keys) const {
  keys.clear();
  if (adjacent_.empty()) {
    evaluate(queries, keys);
  } else {
    look_up(queries, keys);
  }
  if (transposed_) return;
  std::uint64_t without_key = lowest_bits(queries.size());
  for (const AttendedKey& key : keys) {
    without_key &= ~key.queries;
    if (without_key == 0) return;
  }
  throw_no_key(pattern_, grid_, queries[static_cast<std::size_t>(std::countr_zero(without_key))]);
}

void KeyFinder::look_up(TokenSpan queries, std::vector<AttendedKey>& keys) const {
  struct Run {
    const char* row_selects;       ///< points into `row_selects_`, at the grid's first row of keys
    const std::uint64_t* entries;  ///< points into the offset table, at the grid's first key
    std::size_t first, count;      ///< the run's range in `queries`
  };
  const auto [frames, rows, cols] = grid_;
  const std::int64_t height = 2 * rows - 1, width = 2 * cols - 1;
  std::vector<Run> runs;
  for (std::size_t first = 0, end = 0; first < queries.size(); first = end) {
    const auto [t, y, x] = token_position(queries[first], grid_);
    const std::int64_t next_row = queries[first] - x + cols;
    const auto follows = [&](std::size_t i, std::int64_t step) {
      return i < queries.size() && queries[i] == queries[i - 1] + step && queries[i] < next_row;
    };
    const bool dilated = dilation_ > 1 && follows(first + 1, dilation_);
    for (end = first + 1; follows(end, dilated ? dilation_ : 1);) ++end;
    const std::int64_t row = (frames - 1 - t) * height + rows - 1 - y;
    runs.push_back({row_selects_.data() + row,
                    (dilated ? dilated_ : adjacent_).data() + row * width + cols - 1 - x, first,
                    end - first});
  }
  std::vector<std::uint64_t> line(static_cast<std::size_t>(cols));
  for (std::int64_t key_row = 0; key_row < frames * rows; ++key_row) {
    const std::int64_t row = key_row / rows * height + key_row % rows;
    bool touched = false;
    for (const Run run : runs) {
      if (run.row_selects[row] == 0) continue;
      touched = true;
      const std::uint64_t* entry = run.entries + row * width;
      for (std::uint64_t& word : line) word |= (*entry++ & lowest_bits(run.count)) << run.first;
    }
    if (!touched) continue;
    std::int64_t token = key_row * cols;
    for (const std::uint64_t word : line) {
      if (word != 0) keys.emplace_back() = {token, word};
      ++token;
    }
    std::ranges::fill(line, 0);
  }
}

void KeyFinder::evaluate(TokenSpan queries, std::vector<AttendedKey>& keys) const {
  const KeyCandidates candidates(expression_of(pattern_), bounding_box(queries, grid_), grid_,
                                 transposed_);
  const auto& [frames, rows, cols] = candidates.undecided;
  at::Tensor mask = at::empty({0}, at::kBool);
  if (!rows.empty() && !cols.empty()) {
    // As in `mask_rows`, but with the queries along the last axis. Both operands of the mask's
    // logical operators are then contiguous, so LibTorch vectorises them, which is eight times as
    // fast.
    std::vector<std::int64_t> padded(queries.begin(), queries.end());
    padded.resize(kMostQueries, queries.back());
    const TokenCoordinates own = coordinates_of(at::tensor(padded).view({1, 1, 1, -1}), grid_);
    const TokenCoordinates other{at::tensor(frames).view({-1, 1, 1, 1}),
                                 at::tensor(rows).view({1, -1, 1, 1}),
                                 at::tensor(cols).view({1, 1, -1, 1})};
    mask =
        evaluate_mask(pattern_, transposed_ ? other : own, transposed_ ? own : other, grid_,
                      {std::ssize(frames), std::ssize(rows), std::ssize(cols), std::ssize(padded)});
  }
  const bool* selected = mask.const_data_ptr<bool>();
  const std::uint64_t all = lowest_bits(queries.size());
  for (std::int64_t frame = 0; frame < grid_.frames; ++frame) {
    const Coverage coverage = candidates.frames[static_cast<std::size_t>(frame)];
    const std::int64_t first = frame * grid_.per_frame(), end = first + grid_.per_frame();
    if (coverage == Coverage::all) {
      for (std::int64_t token = first; token < end; ++token) keys.emplace_back() = {token, all};
    }
    if (coverage != Coverage::unknown) continue;
    for (const std::int64_t row : rows) {
      for (const std::int64_t col : cols) {
        const std::uint64_t word = packed_bools(selected) & all;
        if (word != 0) keys.emplace_back() = {first + row * grid_.cols + col, word};
        selected += kMostQueries;
      }
    }
  }
}

}  // namespace oasis::nn
