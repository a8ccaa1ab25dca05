#pragma once

#include <cstdint>

#include "kernels/host_device.h"

/// The arithmetic of YUV 4:2:0 <-> RGB conversion, shared by the CUDA kernels and the CPU code.
namespace oasis::kernels {

/// Upsampling: the taps for pixels 2 j and 2 j + 1 start at chroma sample j - kChromaUpReach.
constexpr int kChromaUpTaps = 5;
constexpr int kChromaUpReach = 2;
/// Downsampling: the taps for chroma sample j start at pixel 2 j - kChromaDownReach.
constexpr int kChromaDownTaps = 8;
constexpr int kChromaDownReach = 3;

/// The chroma filters along one axis.
struct ChromaFilter {
  float up[2][kChromaUpTaps];  ///< upsampling taps for even and for odd pixels
  float down[kChromaDownTaps];
};

struct YuvCoefficients {
  float luma_zero, chroma_zero, top;    ///< code values of black, neutral chroma and the maximum
  float luma_step, r_v, g_u, g_v, b_u;  ///< matrix entries from YUV code values to RGB
  float to_y[3], to_u[3], to_v[3];      ///< matrix rows from RGB to YUV code values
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

/// Returns the padded size of one axis. The filters see an image as `media::ColorConverter` passes
/// it to zimg: the last row and column are repeated up to an even size of at least 16, and the
/// padded image is mirrored at its edges.
OASIS_SHARED_INLINE int padded_luma_size(int size) { return size < 16 ? 16 : size + size % 2; }

/// Maps `index` to a valid sample on an axis of `size` samples that is padded to `padded` and then
/// mirrored.
OASIS_SHARED_INLINE int mirrored_index(int index, int size, int padded) {
  if (index >= padded) index = 2 * padded - 1 - index;
  if (index < 0) index = -1 - index;
  return index < size ? index : size - 1;
}

/// These two map `index` to a valid luma or chroma sample. In both, `size` is in luma pixels.
OASIS_SHARED_INLINE int luma_index(int index, int size) {
  return mirrored_index(index, size, padded_luma_size(size));
}
OASIS_SHARED_INLINE int chroma_index(int index, int size) {
  return mirrored_index(index, (size + 1) / 2, padded_luma_size(size) / 2);
}

/// Converts one pixel to RGB. `luma` is a code value; `u` and `v` are code values minus
/// `chroma_zero`.
OASIS_SHARED_INLINE RgbValue rgb_of(const YuvCoefficients& c, float luma, float u, float v) {
  const float y = (luma - c.luma_zero) * c.luma_step;
  return {y + c.r_v * v, y + c.g_u * u + c.g_v * v, y + c.b_u * u};
}

OASIS_SHARED_INLINE float weighted(const float (&row)[3], const RgbValue& pixel) {
  return row[0] * pixel.r + row[1] * pixel.g + row[2] * pixel.b;
}

/// Rounds `zero + value` to the nearest code value from 0 to `top`. NaN gives 0.
template <class Sample>
OASIS_SHARED_INLINE Sample nearest_code(float value, float zero, float top) {
  float code = value + (zero + 0.5f);
  code = code > 0.0f ? code : 0.0f;
  code = code < top ? code : top;
  return static_cast<Sample>(static_cast<int>(code));
}

}  // namespace oasis::kernels
