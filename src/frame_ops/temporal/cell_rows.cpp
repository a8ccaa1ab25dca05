#include "frame_ops/temporal/cell_rows.h"

#include <algorithm>
#include <cstddef>

#include "core/cpu_clones.h"

namespace oasis::frame_ops {
namespace {

using std::int64_t;

// The usual sizes are passed to the `*_by` functions as constants, so that their loops are
// vectorised.

/// Returns the interpolation weight of the next cell for pixel `i` of the `scale` pixels between
/// the centres of two adjacent cells. With an odd scale, pixel 0 lies on the first centre.
constexpr float fraction_of_next(int64_t i, int64_t scale) {
  return (static_cast<float>(i) + (scale % 2 == 0 ? 0.5F : 0.0F)) / static_cast<float>(scale);
}

[[gnu::always_inline]] inline void widen_by(int64_t scale, const float* cells, int64_t count,
                                            float* __restrict wide) {
  const int64_t before = scale / 2, after = scale - before;
  std::fill_n(wide, before, cells[0]);
  for (int64_t x = 0; x + 1 < count; ++x) {
    for (int64_t i = 0; i < scale; ++i) {
      wide[scale * x + before + i] =
          cells[x] + fraction_of_next(i, scale) * (cells[x + 1] - cells[x]);
    }
  }
  std::fill_n(wide + scale * count - after, after, cells[count - 1]);
}

OASIS_CLONES void widen(const float* cells, int64_t count, int64_t scale, float* __restrict wide) {
  if (scale == 4) return widen_by(4, cells, count, wide);
  if (scale == 2) return widen_by(2, cells, count, wide);
  if (scale == 1) return widen_by(1, cells, count, wide);
  widen_by(scale, cells, count, wide);
}

[[gnu::always_inline]] inline void narrow_by(int64_t scale, const float* sums, int64_t count,
                                             float* __restrict means) {
  for (int64_t x = 0; x < count; ++x) {
    float sum = 0;
    for (int64_t i = 0; i < scale; ++i) sum += sums[scale * x + i];
    means[x] = sum / static_cast<float>(scale * scale);
  }
}

OASIS_CLONES void narrow(const float* sums, int64_t count, int64_t scale, float* __restrict means) {
  if (scale == 4) return narrow_by(4, sums, count, means);
  if (scale == 2) return narrow_by(2, sums, count, means);
  if (scale == 1) return narrow_by(1, sums, count, means);
  narrow_by(scale, sums, count, means);
}

[[gnu::always_inline]] inline void extremes_by(std::size_t rows, const float* const* lows,
                                               const float* const* highs, int64_t count,
                                               float* __restrict low, float* __restrict high) {
  for (int64_t x = 0; x < count; ++x) {
    float least = lows[0][x], most = highs[0][x];
    for (std::size_t i = 1; i < rows; ++i) {
      const float lower = lows[i][x], higher = highs[i][x];
      least = lower < least ? lower : least;
      most = higher > most ? higher : most;
    }
    low[x] = least;
    high[x] = most;
  }
}

/// Writes the element-wise minimum of the rows `lows` to `low`, and the maximum of `highs` to
/// `high`.
OASIS_CLONES void extremes(std::size_t rows, const float* const* lows, const float* const* highs,
                           int64_t count, float* __restrict low, float* __restrict high) {
  if (rows == 3) return extremes_by(3, lows, highs, count, low, high);
  if (rows == 5) return extremes_by(5, lows, highs, count, low, high);
  if (rows == 7) return extremes_by(7, lows, highs, count, low, high);
  if (rows == 9) return extremes_by(9, lows, highs, count, low, high);
  extremes_by(rows, lows, highs, count, low, high);
}

}  // namespace

UpscaledRows::UpscaledRows(const float* cells, int64_t planes, int64_t rows, int64_t columns,
                           int64_t scale)
    : cells_(cells),
      planes_(planes),
      rows_(rows),
      columns_(columns),
      scale_(scale),
      wide_(static_cast<std::size_t>(planes * 2 * scale * columns)) {}

Between UpscaledRows::row(int64_t plane, int64_t y) {
  // Measure y from the centre of an imaginary row of cells above the frame.
  const int64_t shifted = y + scale_ - scale_ / 2;
  const int64_t upper = std::max<int64_t>(shifted / scale_ - 1, 0);
  const int64_t lower = std::min(shifted / scale_, rows_ - 1);
  for (next_ = std::max(next_, upper); next_ <= lower; ++next_) {
    for (int64_t c = 0; c < planes_; ++c) {
      widen(cells_ + (c * rows_ + next_) * columns_, columns_, scale_, widened(c, next_));
    }
  }
  return {widened(plane, upper), widened(plane, lower), fraction_of_next(shifted % scale_, scale_)};
}

float* UpscaledRows::widened(int64_t plane, int64_t cell_row) {
  return wide_.data() + (2 * plane + cell_row % 2) * scale_ * columns_;
}

void take_cell_means(float* sums, int64_t count, int64_t scale, float* means) {
  narrow(sums, count, scale, means);
  std::fill_n(sums, scale * count, 0.0F);
}

RowRange::RowRange(int64_t height, int64_t width, int64_t reach)
    : height_(height),
      width_(width),
      reach_(reach),
      column_low_(static_cast<std::size_t>(width + 2 * reach)),
      column_high_(column_low_.size()),
      low_(static_cast<std::size_t>(width)),
      high_(low_.size()),
      lows_(static_cast<std::size_t>(2 * reach + 1)),
      highs_(lows_.size()) {}

void RowRange::find(const float* plane, int64_t y) {
  int64_t next = y - reach_;
  for (const float*& row : lows_)
    row = plane + std::clamp<int64_t>(next++, 0, height_ - 1) * width_;
  float *low = column_low_.data() + reach_, *high = column_high_.data() + reach_;
  extremes(lows_.size(), lows_.data(), lows_.data(), width_, low, high);
  for (float* columns : {low, high}) {
    std::fill_n(columns - reach_, reach_, columns[0]);
    std::fill_n(columns + width_, reach_, columns[width_ - 1]);
  }
  for (std::size_t i = 0; i < lows_.size(); ++i) {
    lows_[i] = column_low_.data() + i;
    highs_[i] = column_high_.data() + i;
  }
  extremes(lows_.size(), lows_.data(), highs_.data(), width_, low_.data(), high_.data());
}

}  // namespace oasis::frame_ops
