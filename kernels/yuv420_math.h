#pragma once

#include <cstdint>

#include "kernels/host_device.h"

/// The arithmetic of the conversion between YUV 4:2:0 and RGB, for the kernels and the CPU alike.
namespace oasis::kernels {

/// Pixels 2 j and 2 j + 1 interpolate the chroma samples from j - kChromaUpReach on.
constexpr int kChromaUpTaps = 5;
constexpr int kChromaUpReach = 2;
/// Chroma sample j filters the pixels from 2 j - kChromaDownReach on.
constexpr int kChromaDownTaps = 8;
constexpr int kChromaDownReach = 3;

/// The chroma filters along one axis.
struct ChromaFilter {
  float up[2][kChromaUpTaps];  ///< for even and odd pixels
  float down[kChromaDownTaps];
};

struct YuvCoefficients {
  float luma_zero, chroma_zero, top;    ///< codes of black, of gray, and the largest
  float luma_step, r_v, g_u, g_v, b_u;  ///< RGB per code
  float to_y[3], to_u[3], to_v[3];      ///< codes per R, G and B
  ChromaFilter horizontal, vertical;
};

/// Strides are in samples.
struct YuvPlane {
  void* data;
  std::int64_t row_stride, column_stride;
};

struct YuvImage {
  YuvPlane y, u, v;  ///< the column stride of `y` is 1
  int width, height;
  bool wide;  ///< samples have 16 bits instead of 8
};

/// Three planes of floats with a column stride of 1.
template <class Float>
struct RgbImage {
  Float* data;
  std::int64_t plane_stride, row_stride;
};

struct RgbValue {
  float r, g, b;
};

/// Filters see an image as `media::ColorConverter` gives it to zimg: its last row and column are
/// repeated up to an even size of at least 16, and that is mirrored at its edges.
OASIS_SHARED_INLINE int padded_luma_size(int size) { return size < 16 ? 16 : size + size % 2; }

/// The sample that stands at `index` along an axis of `size` samples, padded to `padded`.
OASIS_SHARED_INLINE int mirrored_index(int index, int size, int padded) {
  if (index >= padded) index = 2 * padded - 1 - index;
  if (index < 0) index = -1 - index;
  return index < size ? index : size - 1;
}

/// For an image of `size` pixels along the axis.
OASIS_SHARED_INLINE int luma_index(int index, int size) {
  return mirrored_index(index, size, padded_luma_size(size));
}
OASIS_SHARED_INLINE int chroma_index(int index, int size) {
  return mirrored_index(index, (size + 1) / 2, padded_luma_size(size) / 2);
}

/// `luma` is a code; `u` and `v` are codes less `chroma_zero`.
OASIS_SHARED_INLINE RgbValue rgb_of(const YuvCoefficients& c, float luma, float u, float v) {
  const float y = (luma - c.luma_zero) * c.luma_step;
  return {y + c.r_v * v, y + c.g_u * u + c.g_v * v, y + c.b_u * u};
}

OASIS_SHARED_INLINE float weighted(const float (&row)[3], const RgbValue& pixel) {
  return row[0] * pixel.r + row[1] * pixel.g + row[2] * pixel.b;
}

/// The code nearest to `zero + value`; 0 for NaN.
template <class Sample>
OASIS_SHARED_INLINE Sample nearest_code(float value, float zero, float top) {
  float code = value + (zero + 0.5f);
  code = code > 0.0f ? code : 0.0f;
  code = code < top ? code : top;
  return static_cast<Sample>(static_cast<int>(code));
}

}  // namespace oasis::kernels
