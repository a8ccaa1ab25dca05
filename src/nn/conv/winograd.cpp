#include "nn/conv/winograd.h"

#include <ATen/ATen.h>
#include <ATen/Functions.h>
#include <ATen/Version.h>

#include <algorithm>
#include <cmath>

#include "core/cpu_clones.h"

namespace oasis::nn {
namespace {

// The interpolation points are 0, 1, -1 and infinity for m = 2. For m = 4 they are 0, ±sqrt(1/2),
// ±sqrt(2) and infinity, which give less rounding error than the usual 0, ±1, ±2.

constexpr float root_of_half = 0.70710678F;
constexpr float root_of_two = 1.41421356F;

/// Applies the input transform B^T d to a row or a column of pixels.
template <typename V>
[[gnu::always_inline]] inline void to_points(const V (&d)[4], V (&to)[4]) {
  to[0] = d[0] - d[2];
  to[1] = d[1] + d[2];
  to[2] = d[2] - d[1];
  to[3] = d[1] - d[3];
}
template <typename V>
[[gnu::always_inline]] inline void to_points(const V (&d)[6], V (&to)[6]) {
  to[0] = d[0] - 2.5F * d[2] + d[4];
  V even = d[4] - 2.0F * d[2], odd = root_of_half * (d[3] - 2.0F * d[1]);
  to[1] = even + odd;
  to[2] = even - odd;
  even = d[4] - 0.5F * d[2];
  odd = root_of_two * (d[3] - 0.5F * d[1]);
  to[3] = even + odd;
  to[4] = even - odd;
  to[5] = d[1] - 2.5F * d[3] + d[5];
}

/// Applies the output transform A^T m to a row or a column of points.
template <typename V>
[[gnu::always_inline]] inline void from_points(const V (&m)[4], V (&to)[2]) {
  to[0] = m[0] + m[1] + m[2];
  to[1] = m[1] - m[2] - m[3];
}
template <typename V>
[[gnu::always_inline]] inline void from_points(const V (&m)[6], V (&to)[4]) {
  const V even = m[1] + m[2], odd = root_of_half * (m[1] - m[2]);
  const V large_even = m[3] + m[4], large_odd = root_of_two * (m[3] - m[4]);
  to[0] = m[0] + even + large_even;
  to[1] = odd + large_odd;
  to[2] = 0.5F * even + 2.0F * large_even;
  to[3] = 0.5F * odd + 2.0F * large_odd + m[5];
}

/// Holds 2 * `lane_count` bf16 channels as floats. Two bf16 values share a 32-bit word, so they are
/// unpacked into even and odd channels. Storing them restores the original order.
struct LanePair {
  Lanes even, odd;
  [[gnu::always_inline]] friend LanePair operator+(const LanePair& a, const LanePair& b) {
    return {a.even + b.even, a.odd + b.odd};
  }
  [[gnu::always_inline]] friend LanePair operator-(const LanePair& a, const LanePair& b) {
    return {a.even - b.even, a.odd - b.odd};
  }
};
using nn::load_lanes;
using nn::store_lanes;
using PairBits = LaneTypes<lane_count>::Bits;

[[gnu::always_inline]] inline void load_lanes(LanePair& to, const std::uint16_t* from) {
  const PairBits words = reinterpret_cast<const Unaligned<PairBits>*>(from)->value;
  to.even = reinterpret_cast<Lanes>(words << 16);
  to.odd = reinterpret_cast<Lanes>(words & 0xFFFF0000U);
}
[[gnu::always_inline]] inline void store_lanes(const LanePair& from, std::uint16_t* to) {
  reinterpret_cast<Unaligned<PairBits>*>(to)->value =
      ((reinterpret_cast<PairBits>(from.even) + 0x8000U) >> 16) |
      ((reinterpret_cast<PairBits>(from.odd) + 0x8000U) & 0xFFFF0000U);
}

/// Prefetches the next values of each point's matrix. The hardware prefetcher cannot track that
/// many streams.
template <int points, typename T>
[[gnu::always_inline]] inline void prefetch_points(const T* first, std::int64_t stride) {
#pragma GCC unroll 36
  for (int i = 0; i < points; ++i) __builtin_prefetch(first + i * stride + 2 * lane_count);
}

// Both transforms copy their descriptor structs and unroll their loops, so that the compiler keeps
// strides and points in registers. A vector store may alias any memory that is reachable by
// pointer, which would force reloads.

template <int side, typename V, typename T>
OASIS_CLONES void inputs_of(const void* const* pixels, const TileRow row, T* to) {
  constexpr int points = side + 2;
  const std::int64_t columns = side * row.tiles + 2, stride = row.stride();
  for (std::int64_t tile = 0; tile < row.tiles; ++tile) {
    const void* const* first = pixels + side * tile;
    const bool has_next = tile + 1 < row.tiles;
    for (std::int64_t c = 0; c < row.channels; c += width_of<V>) {
      V columns_done[points][points];
#pragma GCC unroll 6
      for (int x = 0; x < points; ++x) {
        V d[points];
#pragma GCC unroll 6
        for (int y = 0; y < points; ++y)
          load_lanes(d[y], static_cast<const T*>(first[y * columns + x]) + c);
        to_points(d, columns_done[x]);
      }
      T* point = to + tile * row.channels + c;
      if (row.prefetch && c % lane_count == 0) prefetch_points<points * points>(point, stride);
#pragma GCC unroll 6
      for (int y = 0; y < points; ++y) {
        // Prefetch the pixels that only the next tile reads while this tile is transformed.
        if (has_next) {
#pragma GCC unroll 4
          for (int x = points; x < points + side; ++x)
            __builtin_prefetch(static_cast<const T*>(first[y * columns + x]) + c);
        }
        V d[points], done[points];
#pragma GCC unroll 6
        for (int x = 0; x < points; ++x) d[x] = columns_done[x][y];
        to_points(d, done);
#pragma GCC unroll 6
        for (int x = 0; x < points; ++x, point += stride) store_lanes(done[x], point);
      }
    }
  }
}

template <int side, typename V, typename T, bool smooth>
OASIS_CLONES void outputs_of(const float* products, const TileRow row, const PixelRows& target) {
  constexpr int points = side + 2;
  const PixelRows to = target;
  const std::int64_t stride = row.stride();
  for (std::int64_t tile = 0; tile < row.tiles; ++tile) {
    const std::int64_t columns = std::min<std::int64_t>(side, to.columns - side * tile);
    for (std::int64_t c = 0; c < row.channels; c += width_of<V>) {
      const float* point = products + tile * row.channels + c;
      if (row.prefetch && c % lane_count == 0) prefetch_points<points * points>(point, stride);
      V columns_done[points][side];
#pragma GCC unroll 6
      for (int x = 0; x < points; ++x, point += stride) {
        V m[points];
#pragma GCC unroll 6
        for (std::int64_t y = 0; y < points; ++y) load_lanes(m[y], point + y * points * stride);
        from_points(m, columns_done[x]);
      }
      for (std::int64_t y = 0; y < to.rows; ++y) {
        V m[points], done[side];
#pragma GCC unroll 6
        for (int x = 0; x < points; ++x) m[x] = columns_done[x][y];
        from_points(m, done);
#pragma GCC unroll 4
        for (std::int64_t x = 0; x < side; ++x) {
          if (x < columns) to.finish<T, smooth>(done[x], y, side * tile + x, c);
        }
      }
    }
  }
}

/// Whether a `Lanes` vector fits in one register. If not, the 6x6 float32 points would spill, so
/// they are transformed in `HalfLanes`. This follows LibTorch's CPU capability, so
/// ATEN_CPU_CAPABILITY=avx2 selects `HalfLanes`.
bool has_wide_registers() {
  static const bool wide = at::get_cpu_capability() == "AVX512";
  return wide;
}

template <bool smooth>
void outputs_by_type(const float* products, std::int64_t side, const TileRow& row,
                     const PixelRows& to, c10::ScalarType type) {
  if (side == 4) {
    if (has_wide_registers()) return outputs_of<4, Lanes, float, smooth>(products, row, to);
    return outputs_of<4, HalfLanes, float, smooth>(products, row, to);
  }
  if (type == at::kFloat) return outputs_of<2, Lanes, float, smooth>(products, row, to);
  outputs_of<2, Lanes, std::uint16_t, smooth>(products, row, to);
}

}  // namespace

at::Tensor winograd_filters(const at::Tensor& weight, std::int64_t side) {
  const double half = std::sqrt(0.5) / 1.5, two = std::sqrt(2.0) / 6;
  const at::Tensor g =
      side == 2
          ? at::tensor({1.0, 0.0, 0.0, 0.5, 0.5, 0.5, 0.5, -0.5, 0.5, 0.0, 0.0, 1.0}, at::kDouble)
          : at::tensor({1.0, 0.0, 0.0, -1 / 1.5, -half, -0.5 / 1.5, -1 / 1.5, half, -0.5 / 1.5,
                        1 / 6.0, two, 2 / 6.0, 1 / 6.0, -two, 2 / 6.0, 0.0, 0.0, 1.0},
                       at::kDouble);
  const at::Tensor rows = g.view({side + 2, 3});
  return at::einsum("ai,bj,ocij->abco", {rows, rows, weight.to(at::kDouble)}).flatten(0, 1);
}

void winograd_inputs(const void* const* pixels, const TileRow& row, c10::ScalarType precision,
                     void* to) {
  if (precision != at::kFloat) {
    return inputs_of<2, LanePair>(pixels, row, static_cast<std::uint16_t*>(to));
  }
  if (has_wide_registers()) return inputs_of<4, Lanes>(pixels, row, static_cast<float*>(to));
  inputs_of<4, HalfLanes>(pixels, row, static_cast<float*>(to));
}

void winograd_outputs(const float* products, std::int64_t side, const TileRow& row,
                      const PixelRows& to, c10::ScalarType type) {
  if (to.slope == nullptr) return outputs_by_type<true>(products, side, row, to, type);
  outputs_by_type<false>(products, side, row, to, type);
}

}  // namespace oasis::nn
