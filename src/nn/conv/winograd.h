#pragma once

#include <ATen/core/Tensor.h>

#include <algorithm>
#include <cstdint>

namespace oasis::nn {

// Channels of a pixel side by side, for functions that are compiled for several processors
// (`OASIS_CLONES`): the compiler cuts them to the width of the registers. In memory they are float,
// or std::uint16_t for the bits of bf16 values.

template <std::int64_t count>
struct LaneTypes {
  typedef float Floats __attribute__((vector_size(4 * count)));
  typedef std::uint32_t Bits __attribute__((vector_size(4 * count)));
  typedef std::uint16_t Halves __attribute__((vector_size(2 * count)));
};

constexpr std::int64_t lane_count = 16;  ///< channels of an image are a multiple of this

using Lanes = LaneTypes<lane_count>::Floats;
using HalfLanes = LaneTypes<lane_count / 2>::Floats;  ///< for steps that need many registers

template <typename V>
constexpr std::int64_t width_of = sizeof(V) / sizeof(float);

/// V at an address of any alignment. (`memcpy` would move it in pieces, and what is read back whole
/// from pieces just written stalls the processor.)
template <typename V>
struct __attribute__((packed, may_alias)) Unaligned {
  V value;
};

template <typename V>
[[gnu::always_inline]] inline void load_lanes(V& to, const float* from) {
  to = reinterpret_cast<const Unaligned<V>*>(from)->value;
}
template <typename V>
[[gnu::always_inline]] inline void load_lanes(V& to, const std::uint16_t* from) {
  using Types = LaneTypes<width_of<V>>;
  const auto bits = reinterpret_cast<const Unaligned<typename Types::Halves>*>(from)->value;
  to = reinterpret_cast<V>(__builtin_convertvector(bits, typename Types::Bits) << 16);
}

template <typename V>
[[gnu::always_inline]] inline void store_lanes(const V& from, float* to) {
  reinterpret_cast<Unaligned<V>*>(to)->value = from;
}
/// To bf16 by rounding to the nearest.
template <typename V>
[[gnu::always_inline]] inline void store_lanes(const V& from, std::uint16_t* to) {
  using Types = LaneTypes<width_of<V>>;
  const auto rounded = (reinterpret_cast<typename Types::Bits>(from) + 0x8000U) >> 16;
  reinterpret_cast<Unaligned<typename Types::Halves>*>(to)->value =
      __builtin_convertvector(rounded, typename Types::Halves);
}

/// 1 / (1 + e^-x) to about 1e-7, in place: e^-x = 2^n e^r, with a Taylor polynomial for |r| < 0.35.
template <typename V>
[[gnu::always_inline]] inline void sigmoid_lanes(V& x) {
  using Bits = typename LaneTypes<width_of<V>>::Bits;
  constexpr float rounder = 12582912.0F;  // 1.5 * 2^23: its last bits then hold n
  const V limit = V{} + 30.0F;            // keeps denormal numbers out of the next layer
  V r = -x;
  r = r < -limit ? -limit : r;
  r = r > limit ? limit : r;
  const V shifted = r * 1.44269504F + rounder;
  const V n = shifted - rounder;
  r = r - n * 0.693359375F + n * 2.12194440e-4F;  // ln 2 in two parts
  V power = r * (1.0F / 720) + 1.0F / 120;
  power = power * r + 1.0F / 24;
  power = power * r + 1.0F / 6;
  power = power * r + 0.5F;
  power = power * r + 1.0F;
  power = power * r + 1.0F;
  const Bits two_to_n = (reinterpret_cast<Bits>(shifted) << 23) + 0x3F800000U;
  x = 1.0F / (power * reinterpret_cast<V>(two_to_n) + 1.0F);
}

/// Pixels that a convolution writes, and what it adds to them. Strides count values.
struct PixelRows {
  void* out = nullptr;
  std::int64_t row_stride = 0;
  std::int64_t column_stride = 0;
  const void* residual = nullptr;  ///< or null
  std::int64_t residual_row_stride = 0;
  std::int64_t residual_column_stride = 0;
  std::int64_t rows = 0;
  std::int64_t columns = 0;
  std::int64_t channels = 0;     ///< a multiple of `lane_count`
  const float* bias = nullptr;   ///< of each channel, as the next
  const float* slope = nullptr;  ///< null: the activation is `smooth`
  bool gates = false;            ///< which smooth one: `ConvActivation::gate`, or else SiLU
  void* again = nullptr;         ///< or null: a second place for the result
  bool again_in_bf16 = false;
  std::int64_t again_row_stride = 0;
  std::int64_t again_column_stride = 0;

  /// Bias, activation and residual for channels c, c + 1, ... of a pixel.
  template <typename T, bool smooth, typename V>
  [[gnu::always_inline]] void finish(V& value, std::int64_t row, std::int64_t column,
                                     std::int64_t c) const {
    V other;
    load_lanes(other, bias + c);
    value += other;
    V sigmoid = value;
    if constexpr (smooth) {
      sigmoid_lanes(sigmoid);
      if (!gates) value *= sigmoid;
    } else {
      load_lanes(other, slope + c);
      value = value < 0 ? value * other : value;
    }
    if (residual != nullptr) {
      load_lanes(other, static_cast<const T*>(residual) + row * residual_row_stride +
                            column * residual_column_stride + c);
      value += other;
    }
    if (smooth && gates) value *= sigmoid - 0.5F;
    store_lanes(value, static_cast<T*>(out) + row * row_stride + column * column_stride + c);
    if (again == nullptr) return;
    const std::int64_t at = row * again_row_stride + column * again_column_stride + c;
    if (again_in_bf16) {
      store_lanes(value, static_cast<std::uint16_t*>(again) + at);
    } else {
      store_lanes(value, static_cast<float*>(again) + at);
    }
  }
};

// Winograd's minimal filtering F(m x m, 3x3) by Lavin and Gray 2016, "Fast Algorithms for
// Convolutional Neural Networks", section 4: tiles of (m + 2) x (m + 2) input pixels and filters of
// 3x3 are taken to as many points, where each m x m output pixels cost one product per point and
// channel pair. d, g, B, G and A are theirs.

/// m: 4 in float32, and 2 in bf16, whose rounding larger tiles would magnify.
constexpr std::int64_t winograd_side(c10::ScalarType precision) {
  return precision == c10::ScalarType::Float ? 4 : 2;
}

/// G g G^T of every filter: weight `[O, C, 3, 3]` -> `[(m + 2)^2, C, O]`, float64.
at::Tensor winograd_filters(const at::Tensor& weight, std::int64_t side);

/// Tiles that lie side by side, each m pixels further on.
struct TileRow {
  std::int64_t tiles = 0;
  std::int64_t channels = 0;
  std::int64_t matrix_rows = tiles;  ///< more, if other tiles share the matrices
  bool prefetch = false;             ///< the matrices are larger than the L2 cache
  /// Values from a point's matrix `[tiles, channels]` to the next one's: a little more than it
  /// holds, or all points would want the same few lines of the cache.
  std::int64_t stride() const { return matrix_rows * channels + lane_count; }
};

/// One buffer for the transformed inputs and the products of some tiles, in bytes. The products
/// start at 0. If the points are multiplied in ascending order, they overwrite only inputs that
/// have been used and are still in the cache. This halves the buffer.
struct PointBuffer {
  std::int64_t inputs_offset;
  std::int64_t bytes;  ///< also enough for fewer tiles

  PointBuffer(const TileRow& read, const TileRow& made, c10::ScalarType precision) {
    const std::int64_t points = (winograd_side(precision) + 2) * (winograd_side(precision) + 2);
    const std::int64_t in = read.stride() * static_cast<std::int64_t>(c10::elementSize(precision));
    const std::int64_t out = made.stride() * std::int64_t{sizeof(float)};
    inputs_offset = std::max(out, points * out - (points - 1) * in);
    bytes = inputs_offset + points * in;
  }
};

/// B^T d B at `(m + 2)^2` points, `to`. pixels: m + 2 rows of m * tiles + 2 pointers to the
/// channels of a pixel, which are of type `precision`, as the result: float32 or bf16.
void winograd_inputs(const void* const* pixels, const TileRow& row, c10::ScalarType precision,
                     void* to);

/// A^T products A, finished; `type` that of `to.out`.
void winograd_outputs(const float* products, std::int64_t side, const TileRow& row,
                      const PixelRows& to, c10::ScalarType type);

}  // namespace oasis::nn
