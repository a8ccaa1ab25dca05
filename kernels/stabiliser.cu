#include "kernels/stabiliser.h"

#include <device_intrinsics.h>

#include <stdexcept>
#include <string>

#include "kernels/pixel_grid.h"
#include "kernels/upscaled_pixel.h"

namespace oasis::kernels {
namespace stabiliser {
namespace {

using pixel_grid::blocks_for;
using pixel_grid::kThreads;
using pixel_grid::own_pixel;
using pixel_grid::Pixel;

constexpr int kFloatBytes = sizeof(float);

OASIS_DEVICE Planes source_sized(const Frame& frame, const float* values) {
  return {values, frame.height, frame.width};
}

OASIS_DEVICE Planes output_sized(const Frame& frame, const float* values) {
  return {values, frame.scale * frame.height, frame.scale * frame.width};
}

/// Planes of a rectangle of a frame in shared memory, addressed by the frame's coordinates.
struct SharedTile {
  SharedPtr<float> values;
  int top, left, height, width;

  OASIS_DEVICE int area() const { return height * width; }
  OASIS_DEVICE int y_of(int i) const { return top + i / width; }
  OASIS_DEVICE int x_of(int i) const { return left + i % width; }
  OASIS_DEVICE void set(int plane, int i, float value) const { values[plane * area() + i] = value; }
  OASIS_DEVICE float at(int plane, int y, int x) const {
    return values[(plane * height + y - top) * width + x - left];
  }
};

OASIS_DEVICE SharedTile shared_tile(int floats_before, int planes, int top, int left, int height,
                                    int width) {
  return {shared_array<float>(floats_before * kFloatBytes, planes * height * width), top, left,
          height, width};
}

struct Range {
  float low, high;
};

OASIS_DEVICE Range range_around(const SharedTile& tile, int plane, int y, int x, int reach) {
  Range range{INFINITY, -INFINITY};
  for (int dy = -reach; dy <= reach; ++dy) {
    for (int dx = -reach; dx <= reach; ++dx) {
      const float value = tile.at(plane, y + dy, x + dx);
      range = {fminf(range.low, value), fmaxf(range.high, value)};
    }
  }
  return range;
}

// Kernels at the source resolution ----------------------------------------------------------------

OASIS_KERNEL(kThreads)
void luma_kernel(Planes first, Planes second, float* out, int height, int width) {
  const Pixel p = own_pixel();
  if (!p.within(height, width)) return;
  const Planes rgb = p.plane == 0 ? first : second;
  out[Planes{out, height, width}.index(p.plane, p.y, p.x)] =
      luma_code(rgb.at(0, p.y, p.x), rgb.at(1, p.y, p.x), rgb.at(2, p.y, p.x));
}

OASIS_KERNEL(kThreads) void past_kernel(Frame frame) {
  const Pixel p = own_pixel();
  if (!p.within(frame.height, frame.width)) return;
  const Planes motion = source_sized(frame, frame.motion);
  const Planes history = source_sized(frame, frame.history_source);
  const Cubic across = cubic_for(bounded_motion(motion.at(0, p.y, p.x)));
  const Cubic down = cubic_for(bounded_motion(motion.at(1, p.y, p.x)));
  OASIS_UNROLL for (int c = 0; c < 3; ++c) {
    frame.past[history.index(c, p.y, p.x)] = warped(history, c, p.y, p.x, across, down);
  }
}

OASIS_KERNEL(kThreads) void noise_samples_kernel(Frame frame, int rows, int columns) {
  const Pixel p = own_pixel();
  if (!p.within(rows, columns)) return;
  frame.noise_samples[p.y * columns + p.x] =
      noise_sample(source_sized(frame, frame.past), source_sized(frame, frame.source), p.y, p.x);
}

constexpr int kQuartileThreads = 1024;
constexpr int kQuartileWarps = kQuartileThreads / 32;
constexpr int kQuartileBins = 8;
constexpr int kQuartileRounds = 6;  // gives a resolution of 2^-18 * kMostNoise = 6e-8

OASIS_DEVICE int warp_sum(int value) {
  OASIS_UNROLL for (int mask = 16; mask > 0; mask /= 2) value += shfl_xor(value, mask);
  return value;
}

/// Finds the lower quartile with a single block, which repeatedly narrows the interval that
/// contains it by counting samples in registers. A histogram would need atomics, which contend when
/// all samples are equal, as in a static frame.
OASIS_KERNEL(kQuartileThreads) void quartile_kernel(const float* samples, int count, float* noise) {
  static_assert(kQuartileWarps == 32, "a lane adds up the count of each warp");
  const SharedPtr<int> counts = shared_array<int>(0, kQuartileBins * kQuartileWarps);
  float low = 0, step = kMostNoise;
  for (int round = 0; round < kQuartileRounds; ++round) {
    step /= kQuartileBins;
    float limits[kQuartileBins];
    int below[kQuartileBins] = {};
    OASIS_UNROLL for (int bin = 1; bin < kQuartileBins; ++bin) {
      limits[bin] = low + static_cast<float>(bin) * step;
    }
    for (int i = thread_index(); i < count; i += kQuartileThreads) {
      const float sample = samples[i];
      OASIS_UNROLL for (int bin = 1; bin < kQuartileBins; ++bin) below[bin] += sample < limits[bin];
    }
    OASIS_UNROLL for (int bin = 1; bin < kQuartileBins; ++bin) {
      const int sum = warp_sum(below[bin]);
      if (lane_index() == 0) counts[bin * kQuartileWarps + warp_index()] = sum;
    }
    syncthreads();
    OASIS_UNROLL for (int bin = 1; bin < kQuartileBins; ++bin) {
      if (warp_sum(counts[bin * kQuartileWarps + lane_index()]) <= (count - 1) / kQuartile)
        low = limits[bin];
    }
    syncthreads();
  }
  if (thread_index() == 0) *noise = noise_from(low);
}

constexpr int trust_area(int halo) {
  return (pixel_grid::kRows + 2 * halo) * (pixel_grid::kColumns + 2 * halo);
}
constexpr int kTrustBytes =
    (2 * trust_area(kChangeReach + 1) + trust_area(kChangeReach)) * kFloatBytes;

OASIS_DEVICE SharedTile tile_with_halo(int floats_before, int planes, int halo) {
  const Index3 block = block_index();
  return shared_tile(floats_before, planes, block.y * pixel_grid::kRows - halo,
                     block.x * pixel_grid::kColumns - halo, pixel_grid::kRows + 2 * halo,
                     pixel_grid::kColumns + 2 * halo);
}

OASIS_DEVICE float tear_around(const Planes& motion, int y, int x) {
  float tear = 0;
  OASIS_UNROLL for (int c = 0; c < 2; ++c) {
    float low = motion.at(c, y, x), high = low;
    OASIS_UNROLL for (int i = 0; i < 9; ++i) {
      const float value = motion.at(c, y + i / 3 - 1, x + i % 3 - 1);
      low = least(low, value);
      high = most(high, value);
    }
    tear = most(tear, high - low);
  }
  return tear;
}

/// Computes each pixel's history weight, and updates the running average of the source.
OASIS_KERNEL(kThreads) void trust_kernel(Frame frame) {
  const Planes past = source_sized(frame, frame.past), source = source_sized(frame, frame.source);
  const SharedTile lumas = tile_with_halo(0, 2, kChangeReach + 1);
  const SharedTile mismatches = tile_with_halo(2 * lumas.area(), 1, kChangeReach);
  for (int i = thread_index(); i < lumas.area(); i += kThreads) {
    const int y = lumas.y_of(i), x = lumas.x_of(i);
    lumas.set(0, i, luma(past.at(0, y, x), past.at(1, y, x), past.at(2, y, x)));
    lumas.set(1, i, luma(source.at(0, y, x), source.at(1, y, x), source.at(2, y, x)));
  }
  syncthreads();

  const float noise = *frame.noise;
  for (int i = thread_index(); i < mismatches.area(); i += kThreads) {
    const int y = clamped(mismatches.y_of(i), 0, frame.height - 1);
    const int x = source.column(mismatches.x_of(i));
    const Range before = range_around(lumas, 0, y, x, 1), now = range_around(lumas, 1, y, x, 1);
    mismatches.set(
        0, i,
        mismatch(past.at(0, y, x) - source.at(0, y, x), past.at(1, y, x) - source.at(1, y, x),
                 past.at(2, y, x) - source.at(2, y, x), before.high - before.low,
                 now.high - now.low, tear_around(source_sized(frame, frame.motion), y, x), noise));
  }
  syncthreads();

  const Pixel p = own_pixel();
  if (!p.within(frame.height, frame.width)) return;
  const float weight = history_weight(range_around(mismatches, 0, p.y, p.x, 1).high,
                                      range_around(mismatches, 0, p.y, p.x, kChangeReach).high);
  frame.weight[source.index(0, p.y, p.x)] = weight;
  OASIS_UNROLL for (int c = 0; c < 3; ++c) {
    const std::int64_t at = source.index(c, p.y, p.x);
    frame.next_source[at] = mixed(frame.source[at], frame.past[at], weight);
  }
}

OASIS_KERNEL(kThreads) void excess_kernel(Frame frame) {
  const Pixel p = own_pixel();
  if (!p.within(frame.height, frame.width)) return;
  const Planes source = source_sized(frame, frame.source);
  float sum = 0;
  OASIS_UNROLL for (int c = 0; c < 3; ++c) {
    const std::int64_t at = source.index(c, p.y, p.x);
    sum += excess_error(frame.blended_cells[at], frame.fresh_cells[at], frame.source[at]);
  }
  frame.excess[source.index(0, p.y, p.x)] = sum / 3;
}

OASIS_KERNEL(kThreads) void gain_kernel(Frame frame) {
  const Pixel p = own_pixel();
  if (!p.within(frame.height, frame.width)) return;
  const Planes fresh = source_sized(frame, frame.fresh_cells);
  const Planes blend = source_sized(frame, frame.blended_cells);
  const ThreeColumns x = columns_around(fresh, p.x);
  const std::int64_t at = fresh.index(0, p.y, p.x);
  frame.gain[at] = detail_gain(rows_around(fresh, 3, p.y), rows_around(blend, 3, p.y), x);
  frame.kept[at] =
      kept_fraction(rows_around(source_sized(frame, frame.excess), 0, p.y), x, *frame.noise);
}

// Kernels at the output resolution ----------------------------------------------------------------

/// The size in cells of one block's tile: as many whole cells as fit in 32x16 output pixels.
struct CellTile {
  int rows, columns;
};

constexpr int kBlendThreads = 192;  // covers a tile of 33x17 pixels in three iterations

/// Returns the mean of one plane of `tile` over a cell. `plane` 3 selects the gradient energy.
OASIS_DEVICE float cell_statistic(const SharedTile& tile, int plane, int row, int column,
                                  int scale) {
  const auto luma_at = [&](int y, int x) {
    return luma(tile.at(0, y, x), tile.at(1, y, x), tile.at(2, y, x));
  };
  float sum = 0;
  for (int y = scale * row; y < scale * (row + 1); ++y) {
    for (int x = scale * column; x < scale * (column + 1); ++x) {
      sum += plane < 3 ? tile.at(plane, y, x)
                       : gradient_energy(luma_at(y, x), luma_at(y, x + 1), luma_at(y + 1, x));
    }
  }
  return sum / static_cast<float>(scale * scale);
}

/// Warps the history, clamps it and blends it with the new frame. Each block blends one more row
/// and column than it stores, so the per-cell statistics need no separate pass.
OASIS_KERNEL(kBlendThreads) void blend_kernel(Frame frame, CellTile cells) {
  const Index3 block = block_index();
  const int scale = frame.scale, reach = clamp_reach(scale);
  const int height = scale * cells.rows, width = scale * cells.columns;
  const int top = block.y * height, left = block.x * width;
  const Planes upscaled = output_sized(frame, frame.upscaled);
  const Planes history = output_sized(frame, frame.history_output);
  const SharedTile blend = shared_tile(0, 3, top, left, height + 1, width + 1);
  const SharedTile fresh = shared_tile(3 * blend.area(), 3, top - reach, left - reach,
                                       blend.height + 2 * reach, blend.width + 2 * reach);
  for (int i = thread_index(); i < fresh.area(); i += kBlendThreads) {
    const int y = fresh.y_of(i), x = fresh.x_of(i);
    OASIS_UNROLL for (int c = 0; c < 3; ++c) fresh.set(c, i, saturated(upscaled.at(c, y, x)));
  }
  syncthreads();

  const float noise = *frame.noise;
  for (int i = thread_index(); i < blend.area(); i += kBlendThreads) {
    const int own_y = blend.y_of(i), own_x = blend.x_of(i);
    const int y = least(own_y, upscaled.height - 1), x = least(own_x, upscaled.width - 1);
    const bool stores = y == own_y && x == own_x && y < top + height && x < left + width;
    const UpscaledPixel pixel(y, x, scale, frame.height, frame.width);
    const auto factor = static_cast<float>(scale);
    const Cubic across = cubic_for(bounded_motion(factor * pixel.of(frame.motion, 0)));
    const Cubic down = cubic_for(bounded_motion(factor * pixel.of(frame.motion, 1)));
    const float weight = pixel.of(frame.weight);
    float values[3];
    OASIS_UNROLL for (int c = 0; c < 3; ++c) values[c] = warped(history, c, y, x, across, down);
    OASIS_UNROLL for (int c = 0; c < 3; ++c) {
      const Range range = range_around(fresh, c, y, x, reach);
      const float value =
          blended(fresh.at(c, y, x), values[c], range.low, range.high, noise, weight);
      blend.set(c, i, value);
      if (stores) frame.output[upscaled.index(c, y, x)] = value;
    }
  }
  syncthreads();

  const int count = cells.rows * cells.columns;
  for (int i = thread_index(); i < 8 * count; i += kBlendThreads) {
    const int plane = i / count % 4, cell = i % count;
    const int row = block.y * cells.rows + cell / cells.columns;
    const int column = block.x * cells.columns + cell % cells.columns;
    if (row >= frame.height || column >= frame.width) continue;
    const std::int64_t at = source_sized(frame, frame.source).index(plane, row, column);
    if (i < 4 * count) {
      frame.fresh_cells[at] = cell_statistic(fresh, plane, row, column, scale);
    } else {
      frame.blended_cells[at] = cell_statistic(blend, plane, row, column, scale);
    }
  }
}

OASIS_KERNEL(kThreads) void finish_kernel(Frame frame) {
  const Pixel p = own_pixel();
  const Planes blend = output_sized(frame, frame.output);
  if (!p.within(blend.height, blend.width)) return;
  const UpscaledPixel pixel(p.y, p.x, frame.scale, frame.height, frame.width);
  const float gain = pixel.of(frame.gain), kept = pixel.of(frame.kept);
  float values[3];  // all loads come before the first store, which might alias them
  OASIS_UNROLL for (int c = 0; c < 3; ++c) {
    const std::int64_t at = blend.index(c, p.y, p.x);
    values[c] = finished(frame.upscaled[at], frame.output[at], pixel.of(frame.blended_cells, c),
                         gain, kept);
  }
  OASIS_UNROLL for (int c = 0; c < 3; ++c) frame.output[blend.index(c, p.y, p.x)] = values[c];
}

void launch_trust(const Frame& frame, Stream stream) {
  const Index3 pixels = blocks_for(frame.height, frame.width);
  const int rows = noise_samples_along(frame.height), columns = noise_samples_along(frame.width);
  launch("stabiliser_past", pixels, kThreads, 0, stream, past_kernel, frame);
  launch("stabiliser_noise", blocks_for(rows, columns), kThreads, 0, stream, noise_samples_kernel,
         frame, rows, columns);
  launch("stabiliser_quartile", {1}, kQuartileThreads, kQuartileBins * kQuartileWarps * kFloatBytes,
         stream, quartile_kernel, frame.noise_samples, rows * columns, frame.noise);
  launch("stabiliser_trust", pixels, kThreads, kTrustBytes, stream, trust_kernel, frame);
}

void launch_output(const Frame& frame, Stream stream) {
  const int scale = frame.scale, halo = 2 * clamp_reach(scale);
  const CellTile cells{16 / scale, 32 / scale};
  const Index3 tiles{(frame.width + cells.columns - 1) / cells.columns,
                     (frame.height + cells.rows - 1) / cells.rows};
  const auto tile_bytes = [&](int more) {
    return 3 * (scale * cells.rows + more) * (scale * cells.columns + more) * kFloatBytes;
  };
  launch("stabiliser_blend", tiles, kBlendThreads, tile_bytes(1) + tile_bytes(1 + halo), stream,
         blend_kernel, frame, cells);
  const Index3 pixels = blocks_for(frame.height, frame.width);
  launch("stabiliser_excess", pixels, kThreads, 0, stream, excess_kernel, frame);
  launch("stabiliser_gain", pixels, kThreads, 0, stream, gain_kernel, frame);
  launch("stabiliser_finish", blocks_for(scale * frame.height, scale * frame.width), kThreads, 0,
         stream, finish_kernel, frame);
}

}  // namespace
}  // namespace stabiliser

void luma_pair(const stabiliser::Planes& first, const stabiliser::Planes& second, float* out,
               int height, int width, Stream stream) {
  launch("stabiliser_luma", pixel_grid::blocks_for(height, width, 2), pixel_grid::kThreads, 0,
         stream, stabiliser::luma_kernel, first, second, out, height, width);
}

void stabilise(const stabiliser::Frame& frame, Stream stream) {
  if (frame.scale < 1 || frame.scale > stabiliser::kMostKernelScale) {
    throw std::runtime_error("stabilise: scale " + std::to_string(frame.scale) +
                             " is not in 1 to " + std::to_string(stabiliser::kMostKernelScale));
  }
  stabiliser::launch_trust(frame, stream);
  stabiliser::launch_output(frame, stream);
}

}  // namespace oasis::kernels
