#include "nn/conv/winograd.h"

#include <ATen/ATen.h>
#include <ATen/Functions.h>
#include <ATen/Version.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <vector>

#include "core/cpu_clones.h"

namespace oasis::nn {
namespace {

// The interpolation points for m = 4 are 0, ±sqrt(1/2), ±sqrt(2) and infinity, which give less
// rounding error than the usual 0, ±1, ±2. For m = 6 they are 0, ±1, ±2, ±1/2 and infinity.

constexpr float root_of_half = 0.70710678F;
constexpr float root_of_two = 1.41421356F;

/// Applies the input transform B^T d to a row or a column of pixels.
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
template <typename V>
[[gnu::always_inline]] inline void to_points(const V (&d)[8], V (&to)[8]) {
  to[0] = d[0] - d[6] + 5.25F * (d[4] - d[2]);
  const V even[] = {d[2] - 4.25F * d[4] + d[6], 0.25F * d[2] - 1.25F * d[4] + d[6],
                    4.0F * d[2] - 5.0F * d[4] + d[6]};
  const V odd[] = {d[1] - 4.25F * d[3] + d[5], 0.5F * d[1] - 2.5F * d[3] + 2.0F * d[5],
                   2.0F * d[1] - 2.5F * d[3] + 0.5F * d[5]};
  for (int i = 0; i < 3; ++i) to[2 * i + 1] = even[i] + odd[i];
  for (int i = 0; i < 3; ++i) to[2 * i + 2] = even[i] - odd[i];
  to[7] = d[7] - d[1] + 5.25F * (d[3] - d[5]);
}

/// Applies the output transform A^T m to a row or a column of points.
template <typename V>
[[gnu::always_inline]] inline void from_points(const V (&m)[6], V (&to)[4]) {
  const V even = m[1] + m[2], odd = root_of_half * (m[1] - m[2]);
  const V large_even = m[3] + m[4], large_odd = root_of_two * (m[3] - m[4]);
  to[0] = m[0] + even + large_even;
  to[1] = odd + large_odd;
  to[2] = 0.5F * even + 2.0F * large_even;
  to[3] = 0.5F * odd + 2.0F * large_odd + m[5];
}
template <typename V>
[[gnu::always_inline]] inline void from_points(const V (&m)[8], V (&to)[6]) {
  const V even[] = {m[1] + m[2], m[3] + m[4], m[5] + m[6]};
  const V odd[] = {m[1] - m[2], m[3] - m[4], m[5] - m[6]};
  to[0] = m[0] + even[0] + even[1] + even[2];
  to[1] = odd[0] + 2.0F * odd[1] + 0.5F * odd[2];
  to[2] = even[0] + 4.0F * even[1] + 0.25F * even[2];
  to[3] = odd[0] + 8.0F * odd[1] + 0.125F * odd[2];
  to[4] = even[0] + 16.0F * even[1] + 0.0625F * even[2];
  to[5] = odd[0] + 32.0F * odd[1] + 0.03125F * odd[2] + m[7];
}

// Both transforms copy their descriptor structs and unroll their loops, so that the compiler keeps
// strides and points in registers. A vector store may alias any memory that is reachable by
// pointer, which would force reloads. They work on slabs of channels, whose intermediate results
// stay in the L1 cache, and prefetch for the next tile, because the hardware prefetcher cannot
// track that many streams.
constexpr std::int64_t kSlabChannels = 64;

/// Transforms the `count` <= `kSlabChannels` channels from `first` on. Adjacent tiles share two
/// columns of pixels, whose vertical transforms are kept in a ring.
template <int side, typename V>
OASIS_CLONES void inputs_of(const float* const* pixels, const TileRow row, std::int64_t first,
                            std::int64_t count, float* to) {
  constexpr int points = side + 2, width = width_of<V>;
  const std::int64_t columns = side * row.tiles + 2, stride = row.stride();
  V ring[kSlabChannels / width][8][points];
  for (std::int64_t tile = 0, column = 0; tile < row.tiles; ++tile) {
    for (; column < side * tile + points; ++column) {
      const float *from[points], *next[points];
      for (int y = 0; y < points; ++y) {
        from[y] = pixels[y * columns + column] + first;
        next[y] = pixels[y * columns + std::min(column + side, columns - 1)];
      }
      for (std::int64_t c = 0; c < count; c += width) {
        V d[points];
#pragma GCC unroll 8
        for (int y = 0; y < points; ++y) {
          load_lanes(d[y], from[y] + c);
          __builtin_prefetch(next[y] + first + c);
        }
        to_points(d, ring[c / width][column % 8]);
      }
    }
    for (std::int64_t y = 0; y < points; ++y) {
      for (std::int64_t c = 0; c < count; c += width) {
        V d[points], done[points];
#pragma GCC unroll 8
        for (int x = 0; x < points; ++x) d[x] = ring[c / width][(side * tile + x) % 8][y];
        to_points(d, done);
        float* point = to + tile * row.tile_stride() + y * points * stride + first + c;
#pragma GCC unroll 8
        for (int x = 0; x < points; ++x, point += stride) {
          store_lanes(done[x], point);
          if (row.prefetch) __builtin_prefetch(point + row.channels, /*write=*/1);
        }
      }
    }
  }
}

template <int side, typename V, bool smooth>
OASIS_CLONES void outputs_of(const float* products, const TileRow row, std::int64_t first,
                             std::int64_t count, const PixelRows& target) {
  constexpr int points = side + 2, width = width_of<V>;
  const PixelRows to = target;
  const std::int64_t stride = row.stride();
  V columns_done[kSlabChannels / width][points][side];
  for (std::int64_t tile = 0; tile < row.tiles; ++tile) {
    const std::int64_t columns = std::min<std::int64_t>(side, to.columns - side * tile);
    for (std::int64_t x = 0; x < points; ++x) {
      for (std::int64_t c = 0; c < count; c += width) {
        const float* point = products + tile * row.tile_stride() + x * stride + first + c;
        V m[points];
#pragma GCC unroll 8
        for (int y = 0; y < points; ++y, point += points * stride) {
          load_lanes(m[y], point);
          if (row.prefetch) __builtin_prefetch(point + row.channels);
        }
        from_points(m, columns_done[c / width][x]);
      }
    }
    for (std::int64_t y = 0; y < to.rows; ++y) {
      float* next =
          static_cast<float*>(to.out) + y * to.row_stride + side * (tile + 1) * to.column_stride;
      for (std::int64_t c = 0; c < count; c += width) {
        V m[points], done[side];
#pragma GCC unroll 8
        for (int x = 0; x < points; ++x) m[x] = columns_done[c / width][x][y];
        from_points(m, done);
#pragma GCC unroll 6
        for (std::int64_t x = 0; x < side; ++x) {
          __builtin_prefetch(next + x * to.column_stride + first + c, /*write=*/1);
          if (x < columns) to.finish<float, smooth>(done[x], y, side * tile + x, first + c);
        }
      }
    }
  }
}

template <typename V>
auto input_transform(std::int64_t side) {
  return side == 4 ? inputs_of<4, V> : inputs_of<6, V>;
}

template <typename V, bool smooth>
auto output_transform(std::int64_t side) {
  return side == 4 ? outputs_of<4, V, smooth> : outputs_of<6, V, smooth>;
}

}  // namespace

bool has_wide_registers() {
  static const bool wide = at::get_cpu_capability() == "AVX512";
  return wide;
}

at::Tensor winograd_filters(const at::Tensor& weight, std::int64_t side) {
  const double half = std::sqrt(0.5) / 1.5, two = std::sqrt(2.0) / 6;
  // Between the rows of G for 0 and infinity, each pair of points ±p has the rows c (1, ±p, p^2).
  using Pairs = std::vector<std::array<double, 3>>;
  const std::array pairs{Pairs{{-1 / 1.5, -half, -0.5 / 1.5}, {1 / 6.0, two, 2 / 6.0}},
                         Pairs{{-2 / 9.0, -2 / 9.0, -2 / 9.0},
                               {1 / 90.0, 2 / 90.0, 4 / 90.0},
                               {32 / 45.0, 16 / 45.0, 8 / 45.0}}};
  std::vector<double> g{1, 0, 0, 0, 0, 1};
  for (const auto& [a, b, c] : pairs.at(side / 2 - 2)) g.insert(g.end() - 3, {a, b, c, a, -b, c});
  const at::Tensor rows = at::tensor(g, at::kDouble).view({side + 2, 3});
  return at::einsum("ai,bj,ocij->abco", {rows, rows, weight.to(at::kDouble)}).flatten(0, 1);
}

void winograd_inputs(const float* const* pixels, std::int64_t side, const TileRow& row, float* to) {
  const auto transform =
      has_wide_registers() ? input_transform<Lanes>(side) : input_transform<HalfLanes>(side);
  for (std::int64_t first = 0; first < row.channels; first += kSlabChannels) {
    transform(pixels, row, first, std::min(kSlabChannels, row.channels - first), to);
  }
}

void winograd_outputs(const float* products, std::int64_t side, const TileRow& row,
                      const PixelRows& to) {
  const bool smooth = to.slope == nullptr;
  const auto wide = smooth ? output_transform<Lanes, true> : output_transform<Lanes, false>;
  const auto half = smooth ? output_transform<HalfLanes, true> : output_transform<HalfLanes, false>;
  const auto transform = (has_wide_registers() ? wide : half)(side);
  for (std::int64_t first = 0; first < row.channels; first += kSlabChannels) {
    transform(products, row, first, std::min(kSlabChannels, row.channels - first), to);
  }
}

}  // namespace oasis::nn
