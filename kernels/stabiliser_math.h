#pragma once

#include <cmath>
#include <cstdint>

#include "host_device.h"

/// The stabiliser's arithmetic for one pixel (docs/temporal-consistency.md), shared by the CUDA
/// kernels and the CPU's loops. A cell is the scale x scale output pixels of one source pixel.
namespace oasis::kernels::stabiliser {

constexpr float kCodeValue = 1.0F / 255;
constexpr float kInertia = 0.85F;  // weight of the history where it is trusted

// The history is trusted where its warped source frame differs from the new source frame by less
// than the sum of the following three tolerances.
constexpr float kLeastTolerance = 2.5F * kCodeValue;
constexpr float kNoiseTolerance = 6;  // multiplied by the noise level
// This tolerance is multiplied by the local contrast, because edges never warp exactly.
constexpr float kEdgeTolerance = 0.3F;
// A discontinuity (tear) in the flow can turn one letter of text into another. The flow's range
// over 3x3 pixels, times the contrast and this factor, is therefore added to the difference.
constexpr float kTearCost = 2;

// The history is also distrusted within this radius of a clear change, because the network's output
// changes there too and the flow is unreliable.
constexpr int kChangeReach = 3;  // in source pixels

constexpr int kNoiseStep = 3;  // the noise is estimated from every third row and column
// Noise affects all pixels, unlike rain or text, so the median noise is estimated from the lower
// quartile of the samples, which such content does not disturb.
constexpr int kQuartile = 4;
constexpr float kMedianOverQuartile = 1.6F;
// The upper limit of the noise level. Larger differences are content, such as rain.
constexpr float kMostNoise = 4 * kCodeValue;
// The range to which the history is clamped is widened by this multiple of the noise level.
constexpr float kSlack = 10;
// How far blending may move a cell's mean from the source, besides noise; see `kept_fraction`.
constexpr float kMostDrift = 1.75F * kCodeValue;
// The fraction of the new frame's detail contrast that is restored after blending. The rest is
// taken to be noise that averaged out.
constexpr float kKeptContrast = 0.95F;
constexpr float kMostContrast = 1.5F;  // the largest gain that is applied to restore contrast
constexpr float kFaintEnergy = 1e-6F;  // detail with less gradient energy is not amplified

constexpr float kLumaRed = 0.299F, kLumaGreen = 0.587F, kLumaBlue = 0.114F;  // BT.601

constexpr int kMostKernelScale = 8;  // limit of the CUDA kernels, whose tiles hold whole cells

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
  float* noise = nullptr;          ///< one value: `noise_from` of the samples' lower quartile
  float* weight = nullptr;         ///< `[h, w]`: the blend weight of the history
  float* fresh_cells = nullptr;    ///< `[4, h, w]`: RGB means and gradient energy of `upscaled`
  /// `[4, h, w]`: as `fresh_cells`, after blending with the history.
  float* blended_cells = nullptr;
  float* excess = nullptr;  ///< `[h, w]`: `excess_error`
  float* gain = nullptr;    ///< `[h, w]`: `detail_gain`
  float* kept = nullptr;    ///< `[h, w]`: `kept_fraction`
};

// `least`, `most` and `clamped` return their first argument if any argument is NaN.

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

/// Returns luma rounded to an integer from 0 to 255, the input format of the optical flow.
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
  /// Returns a pointer to row `y`, which is clamped to the frame.
  OASIS_SHARED_INLINE const float* row(int plane, int y) const {
    return values + index(plane, clamped(y, 0, height - 1), 0);
  }
  OASIS_SHARED_INLINE int column(int x) const { return clamped(x, 0, width - 1); }
  OASIS_SHARED_INLINE float at(int plane, int y, int x) const { return row(plane, y)[column(x)]; }
};

// Warping -----------------------------------------------------------------------------------------

/// The bicubic interpolation weights along one axis (Keys, a = -0.75, as in `grid_sampler`).
struct Cubic {
  int first;  ///< offset of the first of the four taps from the destination pixel
  float w0, w1, w2, w3;

  OASIS_SHARED_INLINE float of(float a, float b, float c, float d) const {
    return w0 * a + w1 * b + w2 * c + w3 * d;
  }
};

/// Clamps a motion, even NaN, to a range in which its integer part fits an `int`.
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

/// A column and its neighbours. At an edge, the missing neighbour is the column itself.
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

/// Returns the mean of a 3x3 neighbourhood, leaving out pixels outside the frame.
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

/// Returns how far `a - b` deviates from its 3x3 mean at the sample (`row`, `column`), as the
/// maximum over the three channels. The result is never NaN.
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

/// Returns a pixel's largest channel difference between the warped history and the source, divided
/// by the tolerance. Each contrast is the range of luma over 3x3 pixels; the smaller is used, so
/// only an edge in both frames raises the tolerance. `tear` is the larger of the ranges of the two
/// motion components over the same pixels.
OASIS_SHARED_INLINE float mismatch(float red, float green, float blue, float past_contrast,
                                   float source_contrast, float tear, float noise) {
  const float contrast = least(past_contrast, source_contrast);
  const float tolerance = kEdgeTolerance * contrast + (kNoiseTolerance * noise + kLeastTolerance);
  return (most(most(fabsf(red), fabsf(green)), fabsf(blue)) +
          kTearCost * bounded_motion(most(0.0F, tear)) * contrast) /
         tolerance;
}

/// Returns the blend weight of the history, given the largest mismatch within 1 pixel (`adjacent`)
/// and within `kChangeReach` pixels (`nearby`).
OASIS_SHARED_INLINE float history_weight(float adjacent, float nearby) {
  return kInertia * saturated(least(2 - adjacent, 3 - nearby));
}

// The output --------------------------------------------------------------------------------------

/// Returns the radius, in output pixels, of the neighbourhood in the new frame to whose value range
/// the history is clamped.
OASIS_SHARED_INLINE int clamp_reach(int scale) { return (scale + 1) / 2; }

/// Clamps the history to the new frame's local range from `low` to `high`, and blends the two.
/// `fresh`, `low` and `high` must already be clamped to [0, 1].
OASIS_SHARED_INLINE float blended(float fresh, float history, float low, float high, float noise,
                                  float weight) {
  return mixed(fresh, clamped(history, low - kSlack * noise, high + kSlack * noise), weight);
}

/// Returns the squared magnitude of the luma gradient. It measures the fine detail that warping and
/// averaging remove first.
OASIS_SHARED_INLINE float gradient_energy(float here, float right, float below) {
  return (right - here) * (right - here) + (below - here) * (below - here);
}

/// Returns the gain that gives the blend most of the new frame's gradient energy again. Energies
/// are averaged over 3x3 cells.
OASIS_SHARED_INLINE float detail_gain(const ThreeRows& fresh, const ThreeRows& blend,
                                      const ThreeColumns& x) {
  const float lost =
      (mean_around(fresh, x) + kFaintEnergy) / (mean_around(blend, x) + kFaintEnergy);
  return clamped(kKeptContrast * sqrtf(lost), 1.0F, kMostContrast);
}

/// Returns the squared error of the blend's cell mean against the source, minus that of the new
/// frame's cell mean, for one channel.
OASIS_SHARED_INLINE float excess_error(float blend, float fresh, float source) {
  return (blend - source) * (blend - source) - (fresh - source) * (fresh - source);
}

/// Returns the fraction of the difference between the blend and the new frame that is kept. It
/// limits `excess_error`, averaged over the channels and 3x3 cells, to about `kMostDrift`² +
/// `noise`², so the output falls back to the network's frame where the flow is wrong. The source
/// itself is never mixed in, as that would bring its noise back.
OASIS_SHARED_INLINE float kept_fraction(const ThreeRows& excess, const ThreeColumns& x,
                                        float noise) {
  const float allowed = kMostDrift * kMostDrift + noise * noise;
  return sqrtf(allowed / most(allowed, mean_around(excess, x)));
}

/// Returns the final output pixel. `mean`, `gain` and `kept` are interpolated between cells.
OASIS_SHARED_INLINE float finished(float upscaled, float blend, float mean, float gain,
                                   float kept) {
  return saturated(mixed(saturated(upscaled), mixed(mean, blend, gain), kept));
}

}  // namespace oasis::kernels::stabiliser
