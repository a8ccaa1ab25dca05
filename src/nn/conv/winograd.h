#pragma once

#include <ATen/core/Tensor.h>

#include <algorithm>
#include <cstdint>

namespace oasis::nn {

// SIMD vectors of adjacent channels of a pixel, for functions that are compiled for several
// instruction sets (`OASIS_CLONES`). The compiler splits them to the register width. In memory the
// channels are float, or std::uint16_t for the bits of bf16 values.

template <std::int64_t count>
struct LaneTypes {
  typedef float Floats __attribute__((vector_size(4 * count)));
  typedef std::uint32_t Bits __attribute__((vector_size(4 * count)));
  typedef std::uint16_t Halves __attribute__((vector_size(2 * count)));
};

constexpr std::int64_t lane_count = 16;  ///< channel counts must be a multiple of this

using Lanes = LaneTypes<lane_count>::Floats;
using HalfLanes = LaneTypes<lane_count / 2>::Floats;  ///< for steps that need many registers

/// Whether a `Lanes` vector fits in one register. If not, code that needs many registers uses
/// `HalfLanes`. This follows LibTorch's CPU capability, which ATEN_CPU_CAPABILITY=avx2 lowers.
bool has_wide_registers();

template <typename V>
constexpr std::int64_t width_of = sizeof(V) / sizeof(float);

/// Accesses a V at any alignment. `memcpy` would copy it in pieces, and loading the whole vector
/// right after those stores stalls store-to-load forwarding.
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
/// Stores the values as bf16, rounding to nearest.
template <typename V>
[[gnu::always_inline]] inline void store_lanes(const V& from, std::uint16_t* to) {
  using Types = LaneTypes<width_of<V>>;
  const auto rounded = (reinterpret_cast<typename Types::Bits>(from) + 0x8000U) >> 16;
  reinterpret_cast<Unaligned<typename Types::Halves>*>(to)->value =
      __builtin_convertvector(rounded, typename Types::Halves);
}

/// Computes 1 / (1 + e^-x) in place, to about 1e-7. It uses e^-x = 2^n e^r, with a Taylor
/// polynomial for |r| < 0.35.
template <typename V>
[[gnu::always_inline]] inline void sigmoid_lanes(V& x) {
  using Bits = typename LaneTypes<width_of<V>>::Bits;
  constexpr float rounder = 12582912.0F;  // 1.5 * 2^23: adding it leaves n in the low mantissa bits
  const V limit = V{} + 30.0F;            // clamping keeps denormals out of the next layer
  V r = -x;
  r = r < -limit ? -limit : r;
  r = r > limit ? limit : r;
  const V shifted = r * 1.44269504F + rounder;
  const V n = shifted - rounder;
  r = r - n * 0.693359375F + n * 2.12194440e-4F;  // subtracts n ln 2, in two parts for precision
  V power = r * (1.0F / 720) + 1.0F / 120;
  power = power * r + 1.0F / 24;
  power = power * r + 1.0F / 6;
  power = power * r + 0.5F;
  power = power * r + 1.0F;
  power = power * r + 1.0F;
  const Bits two_to_n = (reinterpret_cast<Bits>(shifted) << 23) + 0x3F800000U;
  x = 1.0F / (power * reinterpret_cast<V>(two_to_n) + 1.0F);
}

/// The destination of a convolution, with its bias, activation and residual. Strides are in
/// elements.
struct PixelRows {
  void* out = nullptr;
  std::int64_t row_stride = 0;
  std::int64_t column_stride = 0;
  const void* residual = nullptr;  ///< optional
  std::int64_t residual_row_stride = 0;
  std::int64_t residual_column_stride = 0;
  std::int64_t rows = 0;
  std::int64_t columns = 0;
  std::int64_t channels = 0;     ///< a multiple of `lane_count`
  const float* bias = nullptr;   ///< one value per channel
  const float* slope = nullptr;  ///< per-channel PReLU slopes, or null for SiLU or the gate
  bool gates = false;            ///< if `slope` is null, use `ConvActivation::gate` instead of SiLU
  void* again = nullptr;         ///< optional: receives a second copy of the result
  bool again_in_bf16 = false;
  std::int64_t again_row_stride = 0;
  std::int64_t again_column_stride = 0;

  /// Applies bias, activation and residual to channels c, c + 1, ... of a pixel, and stores them.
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

// Winograd's minimal filtering F(m x m, 3x3), from Lavin and Gray 2016, "Fast Algorithms for
// Convolutional Neural Networks", section 4. Tiles of (m + 2) x (m + 2) input pixels and 3x3
// filters are both transformed to (m + 2)^2 points. A tile of m x m output pixels then costs one
// multiplication per point and channel pair. The names d, g, B, G and A follow the paper.

/// The output tile sizes m. The large one saves a fifth of the work, but has four times the
/// rounding error.
constexpr std::int64_t kWinogradSide = 4, kLargeWinogradSide = 6;

/// Applies the filter transform G g G^T: weight `[O, C, 3, 3]` -> `[(m + 2)^2, C, O]`, float64.
at::Tensor winograd_filters(const at::Tensor& weight, std::int64_t side);

/// A row of adjacent tiles, spaced m pixels apart.
struct TileRow {
  std::int64_t tiles = 0;
  std::int64_t channels = 0;
  std::int64_t matrix_rows = tiles;  ///< exceeds `tiles` if other tiles share the matrices
  bool prefetch = false;             ///< set if the matrices are larger than the L2 cache
  /// If positive, each tile has `slots` adjacent slots of `slot` floats: one for each point and a
  /// spare one. The transforms then access memory in order, and the matmuls hide the strides.
  std::int64_t slot = 0, slots = 0;
  /// The number of elements from one point's matrix `[tiles, channels]` to the next. It is padded,
  /// because otherwise all points would map to the same few cache sets.
  std::int64_t stride() const { return slot > 0 ? slot : matrix_rows * channels + lane_count; }
  /// The number of elements from one tile to the next; with slots, an odd number of cache lines.
  std::int64_t tile_stride() const { return slot > 0 ? (slots * slot) | lane_count : channels; }
};

/// The layout, in floats, of one buffer that holds both the transformed inputs and the matmul
/// results of some tiles. The results start at offset 0. If the points are multiplied in ascending
/// order, results overwrite only inputs that have been consumed and are still in the cache. This
/// overlap halves the buffer.
struct PointBuffer {
  std::int64_t inputs_offset;
  std::int64_t size;  ///< the total, which also suffices for fewer tiles

  PointBuffer(const TileRow& read, const TileRow& made) {
    constexpr std::int64_t points = (kWinogradSide + 2) * (kWinogradSide + 2);
    const std::int64_t in = read.stride(), out = made.stride();
    inputs_offset = std::max(out, points * out - (points - 1) * in);
    size = read.slot > 0 ? read.tiles * read.tile_stride() : inputs_offset + points * in;
  }
};

/// Writes the input transform B^T d B at `(m + 2)^2` points to `to`. `pixels` holds m + 2 rows of m
/// * tiles + 2 pointers, each to the channels of one pixel.
void winograd_inputs(const float* const* pixels, std::int64_t side, const TileRow& row, float* to);

/// Applies the output transform A^T `products` A and then `PixelRows::finish`. `to.out` is float32.
void winograd_outputs(const float* products, std::int64_t side, const TileRow& row,
                      const PixelRows& to);

}  // namespace oasis::nn
