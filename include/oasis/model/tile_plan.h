#pragma once

#include <cstdint>
#include <vector>

namespace oasis::model {

/// A size in pixels, of the source (LQ) unless said otherwise.
struct Size {
  std::int64_t width = 0;
  std::int64_t height = 0;

  bool operator==(const Size&) const = default;
};

/// A range `[first, first + count)` of frames, rows or columns.
struct Span {
  std::int64_t first = 0;
  std::int64_t count = 0;

  std::int64_t end() const { return first + count; }
  bool operator==(const Span&) const = default;
};

/// How a padded frame is cut into equal tiles. Tile (r, c) covers `rows[r]` x `cols[c]`.
struct TilePlan {
  Size frame;              ///< the frame size before padding
  Size padded;             ///< the padded size that the tiles cover: multiples of `size_step`
  std::vector<Span> rows;  ///< the tiles' row ranges in the padded frame
  std::vector<Span> cols;

  std::int64_t count() const { return static_cast<std::int64_t>(rows.size() * cols.size()); }
  bool operator==(const TilePlan&) const = default;
};

/// Smallest multiple of `step` that is at least `size` and at least `min_size`.
std::int64_t padded_size(std::int64_t size, std::int64_t step, std::int64_t min_size);

/// Returns evenly spaced spans of `tile` positions that start at multiples of `step`, cover
/// `length`, and overlap their neighbours by at least `overlap`. Returns one span if `tile` is at
/// least `length`. `length` and `tile` must be multiples of `step`.
std::vector<Span> plan_axis(std::int64_t length, std::int64_t tile, std::int64_t overlap,
                            std::int64_t step);

/// Plans tiles of at most `tile` pixels; a side of 0 spans the whole frame. They overlap by
/// `overlap`, but by at most half a tile. Tile sides are rounded down to multiples of `size_step`,
/// but never below `min_size`.
TilePlan plan_tiles(Size frame, Size tile, std::int64_t overlap, std::int64_t size_step,
                    std::int64_t min_size);

/// The cross-fade weight of the later of two overlapping pieces at position `i` of `overlap`
/// positions. It rises linearly and stays strictly between 0 and 1, so both pieces contribute at
/// every position. The earlier piece has one minus this weight.
double fade_in_weight(std::int64_t i, std::int64_t overlap);

/// Weights for joining `spans`, sorted by `first`, over an axis of `length` positions: for each
/// span one weight per position, every one above 0, and at each position of the axis the weights of
/// all spans that cover it sum to 1. A span falls off linearly towards a neighbour it overlaps, and
/// not at all towards an end of the axis. The product of such weights of two axes sums to 1 over a
/// frame, corners included.
std::vector<std::vector<double>> blend_weights(const std::vector<Span>& spans, std::int64_t length);

}  // namespace oasis::model
