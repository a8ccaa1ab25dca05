#include "frame_ops/temporal/stabilise_cpu.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/cpu_clones.h"
#include "frame_ops/temporal/cell_rows.h"
#include "frame_ops/temporal/warp_rows.h"
#include "kernels/stabiliser_math.h"

namespace oasis::frame_ops {
namespace {

namespace math = kernels::stabiliser;
using std::int64_t;

using RgbRow = std::array<const float*, 3>;
using MutableRgbRow = std::array<float*, 3>;

/// A writable view of contiguous planes.
struct MutablePlanes {
  float* values;
  int height, width;

  math::Planes read() const { return {values, height, width}; }
  float* row(int plane, int y) const { return values + read().index(plane, y, 0); }
  MutableRgbRow rgb_row(int y) const { return {row(0, y), row(1, y), row(2, y)}; }
};

RgbRow rgb_row_of(const math::Planes& rgb, int y) {
  return {rgb.row(0, y), rgb.row(1, y), rgb.row(2, y)};
}

/// Zero-initialised rows of scratch memory.
class RowBuffer {
 public:
  RowBuffer(int rows, int width)
      : width_(width), values_(static_cast<std::size_t>(rows * width_)) {}

  float* row(int i) { return values_.data() + i * width_; }
  MutableRgbRow rgb_row() { return {row(0), row(1), row(2)}; }

 private:
  int64_t width_;
  std::vector<float> values_;
};

OASIS_CLONES void luma_row(RgbRow rgb, int64_t count, float* __restrict out) {
  for (int64_t x = 0; x < count; ++x) out[x] = math::luma(rgb[0][x], rgb[1][x], rgb[2][x]);
}

OASIS_CLONES void luma_code_row(RgbRow rgb, int64_t count, float* __restrict out) {
  for (int64_t x = 0; x < count; ++x) out[x] = math::luma_code(rgb[0][x], rgb[1][x], rgb[2][x]);
}

OASIS_CLONES void mismatch_row(RgbRow past, RgbRow source, const RowRange& before,
                               const RowRange& now, const RowRange& dx, const RowRange& dy,
                               float noise, int64_t count, float* __restrict out) {
  const float *past_low = before.low(), *past_high = before.high();
  const float *low = now.low(), *high = now.high();
  const float *dx_low = dx.low(), *dx_high = dx.high(), *dy_low = dy.low(), *dy_high = dy.high();
  for (int64_t x = 0; x < count; ++x) {
    const float tear = math::most(dx_high[x] - dx_low[x], dy_high[x] - dy_low[x]);
    out[x] = math::mismatch(past[0][x] - source[0][x], past[1][x] - source[1][x],
                            past[2][x] - source[2][x], past_high[x] - past_low[x], high[x] - low[x],
                            tear, noise);
  }
}

OASIS_CLONES void weight_row(const float* adjacent, const float* nearby, int64_t count,
                             float* __restrict out) {
  for (int64_t x = 0; x < count; ++x) out[x] = math::history_weight(adjacent[x], nearby[x]);
}

OASIS_CLONES void mix_row(const float* from, const float* to, const float* weight, int64_t count,
                          float* __restrict out) {
  for (int64_t x = 0; x < count; ++x) out[x] = math::mixed(from[x], to[x], weight[x]);
}

OASIS_CLONES void saturate_row(const float* values, int64_t count, float* __restrict out) {
  for (int64_t x = 0; x < count; ++x) out[x] = math::saturated(values[x]);
}

OASIS_CLONES void blend_row(const float* fresh, const float* history, const RowRange& range,
                            float noise, Between weight, int64_t count, float* __restrict out) {
  const float *low = range.low(), *high = range.high();
  for (int64_t x = 0; x < count; ++x) {
    out[x] = math::blended(fresh[x], history[x], low[x], high[x], noise, weight[x]);
  }
}

OASIS_CLONES void add_rgb_row(RgbRow rgb, int64_t count, float* __restrict red,
                              float* __restrict green, float* __restrict blue) {
  for (int64_t x = 0; x < count; ++x) {
    red[x] += rgb[0][x];
    green[x] += rgb[1][x];
    blue[x] += rgb[2][x];
  }
}

/// Adds the gradient energy of a row to `sums`. `luma` must hold `count + 1` values.
OASIS_CLONES void add_energy_row(const float* luma, const float* below, int64_t count,
                                 float* __restrict sums) {
  for (int64_t x = 0; x < count; ++x) {
    sums[x] += math::gradient_energy(luma[x], luma[x + 1], below[x]);
  }
}

OASIS_CLONES void gain_row(math::ThreeRows fresh, math::ThreeRows blend, int count,
                           float* __restrict out) {
  const int last = count - 1;
  for (int x = 1; x < last; ++x) out[x] = math::detail_gain(fresh, blend, {x - 1, x, x + 1});
  for (const int x : {0, last}) {
    out[x] = math::detail_gain(fresh, blend, {std::max(x - 1, 0), x, std::min(x + 1, last)});
  }
}

OASIS_CLONES void excess_row(RgbRow blend, RgbRow fresh, RgbRow source, int64_t count,
                             float* __restrict out) {
  for (int64_t x = 0; x < count; ++x) {
    float sum = 0;
    for (std::size_t c = 0; c < 3; ++c)
      sum += math::excess_error(blend[c][x], fresh[c][x], source[c][x]);
    out[x] = sum / 3;
  }
}

OASIS_CLONES void kept_row(math::ThreeRows excess, float noise, int count, float* __restrict out) {
  const int last = count - 1;
  for (int x = 1; x < last; ++x) out[x] = math::kept_fraction(excess, {x - 1, x, x + 1}, noise);
  for (const int x : {0, last}) {
    out[x] = math::kept_fraction(excess, {std::max(x - 1, 0), x, std::min(x + 1, last)}, noise);
  }
}

OASIS_CLONES void finish_row(const float* upscaled, Between mean, Between gain, Between kept,
                             int64_t count, float* __restrict pixels) {
  for (int64_t x = 0; x < count; ++x) {
    pixels[x] = math::finished(upscaled[x], pixels[x], mean[x], gain[x], kept[x]);
  }
}

/// Accumulates the mean RGB and gradient energy of each cell (scale x scale pixels), row by row.
class CellStatistics {
 public:
  CellStatistics(const MutablePlanes& cells, int scale, int first_row)
      : cells_(cells),
        scale_(scale),
        width_(scale * cells.width),
        first_(first_row),
        sums_(4, width_),
        lumas_(2, width_ + 1) {}

  /// Adds row `y`, which also completes the vertical gradients of the row above. Rows must arrive
  /// in order. For the row below the frame, pass the last row again.
  void add(const RgbRow& rgb, int y) {
    float* luma = lumas_.row(y % 2);
    luma_row(rgb, width_, luma);
    luma[width_] = luma[width_ - 1];
    if (y > first_) {
      add_energy_row(lumas_.row((y - 1) % 2), luma, width_, sums_.row(3));
      for (int c = 0; c < 4 && y % scale_ == 0; ++c) {
        take_cell_means(sums_.row(c), cells_.width, scale_, cells_.row(c, y / scale_ - 1));
      }
    }
    add_rgb_row(rgb, width_, sums_.row(0), sums_.row(1), sums_.row(2));
  }

 private:
  MutablePlanes cells_;
  int scale_, width_, first_;
  RowBuffer sums_;   ///< Per-column sums over the current row of cells.
  RowBuffer lumas_;  ///< The luma of the last two rows.
};

/// The steps of the stabiliser. Each processes the band of source rows [begin, end), but also reads
/// the results of earlier steps outside that band.
class StabiliserSteps {
 public:
  explicit StabiliserSteps(const math::Frame& frame)
      : frame_(frame),
        scale_(frame.scale),
        output_{frame.output, frame.scale * frame.height, frame.scale * frame.width} {}

  void warp_source(int begin, int end) const {
    const math::Planes motion = cells(frame_.motion);
    for (int y = begin; y < end; ++y) {
      const float *dx = motion.row(0, y), *dy = motion.row(1, y);
      const MutableRgbRow past = written(frame_.past).rgb_row(y);
      warp_row(cells(frame_.history_source), y, {dx, dx, 0}, {dy, dy, 0}, 1, past);
      luma_row(rgb_row_of(cells(frame_.past), y), frame_.width, trust_planes().row(0, y));
      luma_row(rgb_row_of(cells(frame_.source), y), frame_.width, trust_planes().row(1, y));
    }
  }

  void find_mismatch(int begin, int end) const {
    RowRange before(frame_.height, frame_.width, 1), now(frame_.height, frame_.width, 1);
    RowRange dx(frame_.height, frame_.width, 1), dy(frame_.height, frame_.width, 1);
    for (int y = begin; y < end; ++y) {
      before.find(trust_planes().row(0, 0), y);
      now.find(trust_planes().row(1, 0), y);
      dx.find(cells(frame_.motion).row(0, 0), y);
      dy.find(cells(frame_.motion).row(1, 0), y);
      mismatch_row(rgb_row_of(cells(frame_.past), y), rgb_row_of(cells(frame_.source), y), before,
                   now, dx, dy, *frame_.noise, frame_.width, trust_planes().row(2, y));
    }
  }

  void weigh_history(int begin, int end) const {
    RowRange adjacent(frame_.height, frame_.width, 1);
    RowRange nearby(frame_.height, frame_.width, math::kChangeReach);
    for (int y = begin; y < end; ++y) {
      adjacent.find(trust_planes().row(2, 0), y);
      nearby.find(trust_planes().row(2, 0), y);
      float* weight = written(frame_.weight).row(0, y);
      weight_row(adjacent.high(), nearby.high(), frame_.width, weight);
      for (int c = 0; c < 3; ++c) {
        mix_row(cells(frame_.source).row(c, y), cells(frame_.past).row(c, y), weight, frame_.width,
                written(frame_.next_source).row(c, y));
      }
    }
  }

  void blend(int begin, int end) const;

  void find_excess(int begin, int end) const {
    for (int y = begin; y < end; ++y) {
      excess_row(rgb_row_of(cells(frame_.blended_cells), y),
                 rgb_row_of(cells(frame_.fresh_cells), y), rgb_row_of(cells(frame_.source), y),
                 frame_.width, written(frame_.excess).row(0, y));
    }
  }

  void find_gain(int begin, int end) const {
    for (int y = begin; y < end; ++y) {
      gain_row(math::rows_around(cells(frame_.fresh_cells), 3, y),
               math::rows_around(cells(frame_.blended_cells), 3, y), frame_.width,
               written(frame_.gain).row(0, y));
      kept_row(math::rows_around(cells(frame_.excess), 0, y), *frame_.noise, frame_.width,
               written(frame_.kept).row(0, y));
    }
  }

  void finish(int begin, int end) const {
    UpscaledRows means = upscaled(frame_.blended_cells, 3), gain = upscaled(frame_.gain, 1);
    UpscaledRows kept = upscaled(frame_.kept, 1);
    const math::Planes network{frame_.upscaled, output_.height, output_.width};
    for (int y = scale_ * begin; y < scale_ * end; ++y) {
      for (int c = 0; c < 3; ++c) {
        finish_row(network.row(c, y), means.row(c, y), gain.row(0, y), kept.row(0, y),
                   output_.width, output_.row(c, y));
      }
    }
  }

 private:
  math::Planes cells(const float* values) const { return {values, frame_.height, frame_.width}; }
  MutablePlanes written(float* values) const { return {values, frame_.height, frame_.width}; }
  UpscaledRows upscaled(const float* values, int planes) const {
    return {values, planes, frame_.height, frame_.width, scale_};
  }
  /// Returns three scratch planes: the luma of `past`, the luma of `source`, and their mismatch.
  /// They borrow the memory of `blended_cells`, which is unused until `blend`.
  MutablePlanes trust_planes() const { return written(frame_.blended_cells); }

  const math::Frame& frame_;
  int scale_;
  MutablePlanes output_;
};

/// Warps the history, clamps it and blends it with the new frame. The band's last gradients need
/// the first row of the next band, which is blended here too, but not stored.
void StabiliserSteps::blend(int begin, int end) const {
  const int height = output_.height, width = output_.width, reach = math::clamp_reach(scale_);
  const math::Planes history{frame_.history_output, height, width};
  const math::Planes network{frame_.upscaled, height, width};
  UpscaledRows motion = upscaled(frame_.motion, 2), weight = upscaled(frame_.weight, 1);
  CellStatistics fresh_cells(written(frame_.fresh_cells), scale_, scale_ * begin);
  CellStatistics blended_cells(written(frame_.blended_cells), scale_, scale_ * begin);
  RowBuffer warped(3, width), unstored(3, width);
  // A ring buffer per channel holds the new frame's rows within `reach`, clamped to [0, 1]. Their
  // order does not matter, because only their minimum and maximum are taken.
  const int ring_rows = 2 * reach + 1;
  RowBuffer ring(3 * ring_rows, width);
  const auto fresh_row = [&](int c, int y) {
    return ring.row(c * ring_rows + (y + reach) % ring_rows);
  };
  RowRange range(ring_rows, width, reach);
  int next = scale_ * begin - reach;
  for (int own_y = scale_ * begin; own_y <= scale_ * end; ++own_y) {
    const int y = std::min(own_y, height - 1);
    for (; next <= y + reach; ++next) {
      for (int c = 0; c < 3; ++c) saturate_row(network.row(c, next), width, fresh_row(c, next));
    }
    warp_row(history, y, motion.row(0, y), motion.row(1, y), scale_, warped.rgb_row());
    const MutableRgbRow out = own_y < scale_ * end ? output_.rgb_row(y) : unstored.rgb_row();
    for (int c = 0; c < 3; ++c) {
      range.find(ring.row(c * ring_rows), reach);
      blend_row(fresh_row(c, y), warped.row(c), range, *frame_.noise, weight.row(0, y), width,
                out[static_cast<std::size_t>(c)]);
    }
    fresh_cells.add({fresh_row(0, y), fresh_row(1, y), fresh_row(2, y)}, own_y);
    blended_cells.add({out[0], out[1], out[2]}, own_y);
  }
}

}  // namespace

void luma_codes_cpu(const math::Planes& rgb, float* out, int height, int width) {
  for (int y = 0; y < height; ++y) {
    float* row = MutablePlanes{out, height, width}.row(0, y);
    luma_code_row(rgb_row_of(rgb, y), rgb.width, row);
    std::fill(row + rgb.width, row + width, row[rgb.width - 1]);
  }
}

float noise_level_cpu(const math::Planes& a, const math::Planes& b, int quantile, float* samples,
                      ForBands for_bands) {
  const MutablePlanes grid{samples, math::noise_samples_along(a.height),
                           math::noise_samples_along(a.width)};
  for_bands(grid.height, [&](int begin, int end) {
    for (int y = begin; y < end; ++y) {
      float* row = grid.row(0, y);
      for (int x = 0; x < grid.width; ++x) row[x] = math::noise_sample(a, b, y, x);
    }
  });
  const int64_t count = int64_t{grid.height} * grid.width;
  std::nth_element(samples, samples + (count - 1) / quantile, samples + count);
  return samples[(count - 1) / quantile];
}

void stabilise_cpu(const math::Frame& frame, ForBands for_bands) {
  const StabiliserSteps steps(frame);
  const auto run = [&](void (StabiliserSteps::*step)(int, int) const) {
    for_bands(frame.height, [&](int begin, int end) { (steps.*step)(begin, end); });
  };
  run(&StabiliserSteps::warp_source);
  *frame.noise = math::noise_from(noise_level_cpu({frame.past, frame.height, frame.width},
                                                  {frame.source, frame.height, frame.width},
                                                  math::kQuartile, frame.noise_samples, for_bands));
  run(&StabiliserSteps::find_mismatch);
  run(&StabiliserSteps::weigh_history);
  run(&StabiliserSteps::blend);
  run(&StabiliserSteps::find_excess);
  run(&StabiliserSteps::find_gain);
  run(&StabiliserSteps::finish);
}

}  // namespace oasis::frame_ops
