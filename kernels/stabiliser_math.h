#pragma once

#include <cmath>
#include <cstdint>

#include "host_device.h"

/// The stabiliser's arithmetic for one pixel (docs/temporal-consistency.md), shared by the CUDA
/// kernels and the CPU's loops. A cell is the scale x scale output pixels of one source pixel.
namespace oasis::kernels::stabiliser {

constexpr float kCodeValue = 1.0F / 255;
constexpr float kInertia = 0.85F;  // weight of the history where it is trusted

// The history is trusted where its source differs from the new one by less than the sum of these
// three tolerances.
constexpr float kLeastTolerance = 2.5F * kCodeValue;
constexpr float kNoiseTolerance = 6;    // times the noise level
constexpr float kEdgeTolerance = 0.3F;  // times the local contrast: edges never warp exactly
// A flow that tears can turn one letter into another. Its range in 3x3 pixels, times the contrast
// and this, counts as a difference.
constexpr float kTearCost = 2;

// Around a clear change the network's output changes too, and the flow is unreliable.
constexpr int kChangeReach = 3;  // source pixels

constexpr int kNoiseStep = 3;  // one pixel in nine is enough
// Noise is everywhere, unlike rain or text, so its median is estimated from the lower quartile.
constexpr int kQuartile = 4;
constexpr float kMedianOverQuartile = 1.6F;
constexpr float kMostNoise = 4 * kCodeValue;  // more is content, such as rain
constexpr float kSlack = 10;                  // times the noise level, around the clamped range
constexpr float kMostDrift =
    1.75F * kCodeValue;  // of cell means beside the noise, see `kept_fraction`
constexpr float kKeptContrast =
    0.95F;  // of the new frame's detail; the rest is noise that averaged out
constexpr float kMostContrast = 1.5F;  // limits what restores that contrast
constexpr float kFaintEnergy = 1e-6F;  // of detail, below which its contrast is left alone

constexpr float kLumaRed = 0.299F, kLumaGreen = 0.587F, kLumaBlue = 0.114F;  // BT.601

constexpr int kMostKernelScale = 8;  // of the CUDA kernels, whose tiles hold whole cells

/// One frame's arrays, all contiguous float32. `h` x `w` is the size of the source, `H` x `W` is
/// `scale` times that.
struct Frame {
  int height = 0, width = 0;  ///< h, w
  int scale = 1;

  const float* source = nullptr;          ///< `[3, h, w]`
  const float* upscaled = nullptr;        ///< `[3, H, W]`, read as clamped to [0, 1]
  const float* motion = nullptr;          ///< `[2, h, w]`: (dx, dy) from `source` to the history
  const float* history_source = nullptr;  ///< `[3, h, w]`
  const float* history_output = nullptr;  ///< `[3, H, W]`

  float* next_source = nullptr;  ///< `[3, h, w]`
  float* output = nullptr;       ///< `[3, H, W]`

  // Intermediate results, in the order in which they are written.
  float* past = nullptr;           ///< `[3, h, w]`: `history_source`, warped
  float* noise_samples = nullptr;  ///< `[noise_samples_along(h), noise_samples_along(w)]`
  float* noise = nullptr;          ///< one value: `noise_from` their lower quartile
  float* weight = nullptr;         ///< `[h, w]`: of the history
  float* fresh_cells = nullptr;    ///< `[4, h, w]`: RGB means and gradient energy of `upscaled`
  float* blended_cells = nullptr;  ///< `[4, h, w]`: the same of its blend with the history
  float* excess = nullptr;         ///< `[h, w]`: `excess_error`
  float* gain = nullptr;           ///< `[h, w]`: of the blend's detail
  float* kept = nullptr;           ///< `[h, w]`: `kept_fraction`
};

// These three return their first argument if either is NaN.

template <class T>
OASIS_SHARED_INLINE T least(T a, T b) {
  return b < a ? b : a;
}

template <class T>
OASIS_SHARED_INLINE T most(T a, T b) {
  return a < b ? b : a;
}

template <class T>
OASIS_SHARED_INLINE T clamped(T value, T low, T high) {
  return least(most(value, low), high);
}

OASIS_SHARED_INLINE float saturated(float value) { return clamped(value, 0.0F, 1.0F); }

OASIS_SHARED_INLINE float mixed(float from, float to, float fraction) {
  return from + fraction * (to - from);
}

OASIS_SHARED_INLINE float luma(float red, float green, float blue) {
  return kLumaRed * red + kLumaGreen * green + kLumaBlue * blue;
}

/// Luma in whole steps from 0 to 255, as the optical flow takes it.
OASIS_SHARED_INLINE float luma_code(float red, float green, float blue) {
  return rintf(255 * saturated(luma(red, green, blue)));
}

/// Contiguous planes of one size.
struct Planes {
  const float* values;
  int height, width;

  OASIS_SHARED_INLINE std::int64_t index(int plane, int y, int x) const {
    return (static_cast<std::int64_t>(plane) * height + y) * width + x;
  }
  /// Rows beyond the edges repeat the edge.
  OASIS_SHARED_INLINE const float* row(int plane, int y) const {
    return values + index(plane, clamped(y, 0, height - 1), 0);
  }
  OASIS_SHARED_INLINE int column(int x) const { return clamped(x, 0, width - 1); }
  OASIS_SHARED_INLINE float at(int plane, int y, int x) const { return row(plane, y)[column(x)]; }
};

// Warping -----------------------------------------------------------------------------------------

/// Keys' cubic with a = -0.75, as in `grid_sampler`, along one axis.
struct Cubic {
  int first;  ///< offset of the first of four taps from the pixel that moves
  float w0, w1, w2, w3;

  OASIS_SHARED_INLINE float of(float a, float b, float c, float d) const {
    return w0 * a + w1 * b + w2 * c + w3 * d;
  }
};

/// Any value, NaN too, as a motion whose whole part fits an `int`.
OASIS_SHARED_INLINE float bounded_motion(float pixels) {
  constexpr float far = 1 << 20;
  return least(far, most(-far, pixels));
}

OASIS_SHARED_INLINE Cubic cubic_for(float bounded) {
  constexpr float a = -0.75F;
  const int truncated = static_cast<int>(bounded);
  const int whole = truncated - static_cast<int>(static_cast<float>(truncated) > bounded);
  const float t = bounded - static_cast<float>(whole), s = 1 - t;
  return {whole - 1, a * t * s * s, ((a + 2) * t - (a + 3)) * t * t + 1,
          ((a + 2) * s - (a + 3)) * s * s + 1, a * s * t * t};
}

OASIS_SHARED_INLINE float warped_in_row(const Planes& planes, int plane, int y, int x,
                                        const Cubic& across) {
  const int left = x + across.first;
  return across.of(planes.at(plane, y, left), planes.at(plane, y, left + 1),
                   planes.at(plane, y, left + 2), planes.at(plane, y, left + 3));
}

OASIS_SHARED_INLINE float warped(const Planes& planes, int plane, int y, int x, const Cubic& across,
                                 const Cubic& down) {
  const int top = y + down.first;
  return down.of(warped_in_row(planes, plane, top, x, across),
                 warped_in_row(planes, plane, top + 1, x, across),
                 warped_in_row(planes, plane, top + 2, x, across),
                 warped_in_row(planes, plane, top + 3, x, across));
}

// 3x3 neighbourhoods ------------------------------------------------------------------------------

/// A row and its neighbours. At an edge, the missing neighbour is the row itself.
struct ThreeRows {
  const float *above, *middle, *below;
};

/// The same for columns.
struct ThreeColumns {
  int left, middle, right;
};

OASIS_SHARED_INLINE ThreeRows rows_around(const Planes& planes, int plane, int y) {
  return {planes.row(plane, y - 1), planes.row(plane, y), planes.row(plane, y + 1)};
}

OASIS_SHARED_INLINE ThreeColumns columns_around(const Planes& planes, int x) {
  return {planes.column(x - 1), x, planes.column(x + 1)};
}

struct ThreeTaps {
  float before, middle, after;

  OASIS_SHARED_INLINE float of(const float* row, const ThreeColumns& x) const {
    return before * row[x.left] + middle * row[x.middle] + after * row[x.right];
  }
};

OASIS_SHARED_INLINE ThreeTaps mean_taps(bool has_before, bool has_after) {
  const float before = has_before ? 1.0F : 0.0F, after = has_after ? 1.0F : 0.0F;
  const float each = 1 / (before + 1 + after);
  return {before * each, each, after * each};
}

/// The mean of those neighbours that lie in the frame.
OASIS_SHARED_INLINE float mean_around(const ThreeRows& rows, const ThreeColumns& x) {
  const ThreeTaps across = mean_taps(x.left != x.middle, x.right != x.middle);
  const ThreeTaps down = mean_taps(rows.above != rows.middle, rows.below != rows.middle);
  return down.before * across.of(rows.above, x) + down.middle * across.of(rows.middle, x) +
         down.after * across.of(rows.below, x);
}

// Noise and trust ---------------------------------------------------------------------------------

OASIS_SHARED_INLINE int noise_samples_along(int size) {
  return (size + kNoiseStep - 1) / kNoiseStep;
}

/// The distance of `a - b` from its 3x3 mean at the sample (`row`, `column`), in the worst of three
/// channels. Never NaN.
OASIS_SHARED_INLINE float noise_sample(const Planes& a, const Planes& b, int row, int column) {
  const ThreeColumns x = columns_around(a, kNoiseStep * column);
  float worst = 0;
  for (int c = 0; c < 3; ++c) {
    const ThreeRows first = rows_around(a, c, kNoiseStep * row);
    const ThreeRows second = rows_around(b, c, kNoiseStep * row);
    const float centre = first.middle[x.middle] - second.middle[x.middle];
    worst = most(worst, fabsf(centre - (mean_around(first, x) - mean_around(second, x))));
  }
  return worst;
}

OASIS_SHARED_INLINE float noise_from(float quartile) {
  return least(kMedianOverQuartile * quartile, kMostNoise);
}

/// A pixel's largest difference between the warped history and the source, in tolerances. The
/// contrasts are the ranges of luma in 3x3 pixels: only an edge that both have excuses a
/// difference. `tear` is the larger range of the motion's two components there.
OASIS_SHARED_INLINE float mismatch(float red, float green, float blue, float past_contrast,
                                   float source_contrast, float tear, float noise) {
  const float contrast = least(past_contrast, source_contrast);
  const float tolerance = kEdgeTolerance * contrast + (kNoiseTolerance * noise + kLeastTolerance);
  return (most(most(fabsf(red), fabsf(green)), fabsf(blue)) +
          kTearCost * bounded_motion(most(0.0F, tear)) * contrast) /
         tolerance;
}

/// From the largest mismatch within 1 pixel, and within `kChangeReach`.
OASIS_SHARED_INLINE float history_weight(float adjacent, float nearby) {
  return kInertia * saturated(least(2 - adjacent, 3 - nearby));
}

// The output --------------------------------------------------------------------------------------

/// The history is clamped to the range that the new frame has within so many output pixels.
OASIS_SHARED_INLINE int clamp_reach(int scale) { return (scale + 1) / 2; }

/// `fresh` and its range from `low` to `high` are saturated.
OASIS_SHARED_INLINE float blended(float fresh, float history, float low, float high, float noise,
                                  float weight) {
  return mixed(fresh, clamped(history, low - kSlack * noise, high + kSlack * noise), weight);
}

/// The squared length of the luma gradient. Warping and averaging take this detail first.
OASIS_SHARED_INLINE float gradient_energy(float here, float right, float below) {
  return (right - here) * (right - here) + (below - here) * (below - here);
}

/// What restores most of the new frame's gradient energy, averaged over 3x3 cells, to the blend.
OASIS_SHARED_INLINE float detail_gain(const ThreeRows& fresh, const ThreeRows& blend,
                                      const ThreeColumns& x) {
  const float lost =
      (mean_around(fresh, x) + kFaintEnergy) / (mean_around(blend, x) + kFaintEnergy);
  return clamped(kKeptContrast * sqrtf(lost), 1.0F, kMostContrast);
}

/// How much further the blend's cell mean lies from the source than the new frame's does, squared,
/// in one channel.
OASIS_SHARED_INLINE float excess_error(float blend, float fresh, float source) {
  return (blend - source) * (blend - source) - (fresh - source) * (fresh - source);
}

/// The fraction of its change to the new frame that the blend keeps, so that `excess_error`,
/// averaged over the channels and 3x3 cells, is about that of `kMostDrift` and the noise at most.
/// Wrong flow thus leads back to the network's own frame. Nothing of the source is added, as that
/// would bring its noise back.
OASIS_SHARED_INLINE float kept_fraction(const ThreeRows& excess, const ThreeColumns& x,
                                        float noise) {
  const float allowed = kMostDrift * kMostDrift + noise * noise;
  return sqrtf(allowed / most(allowed, mean_around(excess, x)));
}

/// A pixel of the output. `mean`, `gain` and `kept` are interpolated between cells.
OASIS_SHARED_INLINE float finished(float upscaled, float blend, float mean, float gain,
                                   float kept) {
  return saturated(mixed(saturated(upscaled), mixed(mean, blend, gain), kept));
}

}  // namespace oasis::kernels::stabiliser
