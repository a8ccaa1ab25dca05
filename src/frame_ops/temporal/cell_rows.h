#pragma once

#include <cstdint>
#include <vector>

/// Helpers for the CPU's row-by-row passes over upscaled frames. A cell is the block of scale x
/// scale output pixels that corresponds to one source pixel. Planes are contiguous float32.
namespace oasis::frame_ops {

/// A row that is linearly interpolated on access between two rows of the same width.
struct Between {
  const float* upper;
  const float* lower;
  float fraction;  ///< The interpolation weight of `lower`.

  [[gnu::always_inline]] float operator[](std::int64_t x) const {
    return upper[x] + fraction * (lower[x] - upper[x]);
  }
};

/// Upscales per-cell values `[planes, rows, columns]` bilinearly, one row at a time from the top.
class UpscaledRows {
 public:
  UpscaledRows(const float* cells, std::int64_t planes, std::int64_t rows, std::int64_t columns,
               std::int64_t scale);

  /// Returns upscaled row `y`, which is valid until a later row is requested. `y` must not decrease
  /// between calls.
  Between row(std::int64_t plane, std::int64_t y);

 private:
  float* widened(std::int64_t plane, std::int64_t cell_row);

  const float* cells_;
  std::int64_t planes_, rows_, columns_, scale_;
  /// The last two rows of cells, upscaled horizontally: `[planes, 2, scale * columns]`.
  std::vector<float> wide_;
  std::int64_t next_ = 0;  ///< The first row of cells that has not been upscaled horizontally.
};

/// Reduces `sums`, the column sums of `scale` pixel rows, to the means of `count` cells. Then
/// zeroes `sums` for the next row of cells.
void take_cell_means(float* sums, std::int64_t count, std::int64_t scale, float* means);

/// A minimum and maximum filter over a square window of radius `reach`, computed one row at a time.
class RowRange {
 public:
  RowRange(std::int64_t height, std::int64_t width, std::int64_t reach);

  void find(const float* plane, std::int64_t y);

  const float* low() const { return low_.data(); }
  const float* high() const { return high_.data(); }

 private:
  std::int64_t height_, width_, reach_;
  /// The vertical minima and maxima, padded by `reach_` at each end.
  std::vector<float> column_low_, column_high_;
  std::vector<float> low_, high_;
  std::vector<const float*> lows_, highs_;  ///< the `2 reach + 1` rows that are compared
};

}  // namespace oasis::frame_ops
