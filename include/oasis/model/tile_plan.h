#pragma once

#include <cstdint>
#include <vector>

namespace oasis::model {

/// A size in pixels. Unless stated otherwise, these are pixels of the LQ input.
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
  Size frame;   ///< the frame size before padding
  Size padded;  ///< the frame size after padding to multiples of `plan_tiles`' `size_step`
  std::vector<Span> rows;  ///< the tiles' row ranges in the padded frame
  std::vector<Span> cols;

  std::int64_t count() const { return static_cast<std::int64_t>(rows.size() * cols.size()); }
  bool operator==(const TilePlan&) const = default;
};

/// Smallest multiple of `step` that is at least `size` and at least `min_size`.
std::int64_t padded_size(std::int64_t size, std::int64_t step, std::int64_t min_size);

/// Places tiles along one axis of `length` pixels. Returns evenly spaced spans of `tile` pixels
/// that start at multiples of `step`, cover the axis, and overlap their neighbours by at least
/// `overlap`. Returns one span if `tile` is at least `length`. `length` and `tile` must be
/// multiples of `step`.
std::vector<Span> plan_axis(std::int64_t length, std::int64_t tile, std::int64_t overlap,
                            std::int64_t step);

/// Cuts a frame into tiles no larger than `tile`; a side of 0 in `tile` leaves that axis uncut.
/// Neighbouring tiles overlap by `overlap` pixels, but by at most half a tile. Tile sides are
/// rounded down to multiples of `size_step`, but never below `min_size`.
TilePlan plan_tiles(Size frame, Size tile, std::int64_t overlap, std::int64_t size_step,
                    std::int64_t min_size);

/// Cross-fades two tiles or chunks that share `overlap` pixels or frames. Returns the second one's
/// weight w at position `i` of the overlap; the first one's is 1 - w. w rises linearly with `i`,
/// and stays strictly between 0 and 1.
double fade_in_weight(std::int64_t i, std::int64_t overlap);

/// Returns the weights for blending overlapping tiles along an axis of `length` pixels. `spans`
/// must be sorted by `first`. The result has one positive weight for each pixel of each span, and
/// the weights of all spans that cover a pixel sum to 1. A span's weights fall off linearly towards
/// a neighbour that it overlaps, but not towards an end of the axis. For 2D tiles, multiply the
/// weights of the two axes; the products also sum to 1, corners included.
std::vector<std::vector<double>> blend_weights(const std::vector<Span>& spans, std::int64_t length);

}  // namespace oasis::model
