#pragma once

#include <cstdint>
#include <vector>

/// Building blocks of the CPU's passes over upscaled frames, one row at a time. A cell is the
/// scale x scale pixels that a pixel of the source has become. Planes are contiguous float32.
namespace oasis::frame_ops {

/// A row of pixels between two rows of cells that are as wide as it.
struct Between {
  const float* upper;
  const float* lower;
  float fraction;  ///< of the lower one

  [[gnu::always_inline]] float operator[](std::int64_t x) const {
    return upper[x] + fraction * (lower[x] - upper[x]);
  }
};

/// Cells `[planes, rows, columns]`, upscaled bilinearly, for a pass from the top down.
class UpscaledRows {
 public:
  UpscaledRows(const float* cells, std::int64_t planes, std::int64_t rows, std::int64_t columns,
               std::int64_t scale);

  /// Row `y` of the pixels. It is valid until a later row is asked for; `y` never decreases.
  Between row(std::int64_t plane, std::int64_t y);

 private:
  float* widened(std::int64_t plane, std::int64_t cell_row);

  const float* cells_;
  std::int64_t planes_, rows_, columns_, scale_;
  std::vector<float> wide_;  ///< the last two rows of cells, `[planes, 2, scale * columns]`
  std::int64_t next_ = 0;    ///< the first row of cells that has not been widened
};

/// Turns the column sums of `scale` rows of pixels into the means of `count` cells, and zeroes them
/// for the next row of cells.
void take_cell_means(float* sums, std::int64_t count, std::int64_t scale, float* means);

/// The smallest and largest value of a plane within `reach` of each pixel of a row.
class RowRange {
 public:
  RowRange(std::int64_t height, std::int64_t width, std::int64_t reach);

  void find(const float* plane, std::int64_t y);

  const float* low() const { return low_.data(); }
  const float* high() const { return high_.data(); }

 private:
  std::int64_t height_, width_, reach_;
  std::vector<float> column_low_, column_high_;  ///< padded by `reach_` at each end
  std::vector<float> low_, high_;
  std::vector<const float*> lows_, highs_;  ///< the `2 reach + 1` rows that are compared
};

}  // namespace oasis::frame_ops
