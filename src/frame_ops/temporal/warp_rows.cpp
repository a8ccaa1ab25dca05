// Optical flow is smooth, so runs of neighbouring pixels move by the same whole number of pixels
// and differ only in the fraction. Within a run, each of the 16 taps is a contiguous vector.
#include "frame_ops/temporal/warp_rows.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>

#include "core/cpu_clones.h"
#include "kernels/stabiliser_math.h"

namespace oasis::frame_ops {
namespace {

namespace math = kernels::stabiliser;

// Rows are warped in parts of this many pixels, so that their taps stay in the L1 cache.
constexpr int kWarpPart = 256;
constexpr int kWarpLanes = 8;

using WarpLanes = float __attribute__((vector_size(kWarpLanes * sizeof(float))));

/// One value per pixel of a part, plus padding, since the last SIMD vector may overrun the part.
using PartValues = std::array<float, kWarpPart + kWarpLanes>;

/// The bicubic taps (`math::Cubic`) of each pixel in a part of a row.
struct PartTaps {
  std::array<int, kWarpPart> first;
  PartValues w0, w1, w2, w3;

  [[gnu::always_inline]] math::Cubic operator[](std::size_t i) const {
    return {first[i], w0[i], w1[i], w2[i], w3[i]};
  }
};

OASIS_CLONES void find_taps(Between motion, std::size_t count, float scale,
                            PartTaps* __restrict taps) {
  // GCC vectorises the two loops below only if they are kept separate.
  std::array<float, kWarpPart> bounded;
  for (std::size_t i = 0; i < count; ++i) {
    bounded[i] = math::bounded_motion(scale * motion[static_cast<std::int64_t>(i)]);
  }
  for (std::size_t i = 0; i < count; ++i) {
    const math::Cubic cubic = math::cubic_for(bounded[i]);
    taps->first[i] = cubic.first;
    taps->w0[i] = cubic.w0;
    taps->w1[i] = cubic.w1;
    taps->w2[i] = cubic.w2;
    taps->w3[i] = cubic.w3;
  }
}

/// The SIMD form of `math::warped`, for `kWarpLanes` pixels starting at `i`. `rows` points to the
/// leftmost tap of pixel `i` in each of four rows of the first plane.
[[gnu::always_inline]] inline void warp_lanes(const std::array<const float*, 4>& rows,
                                              std::int64_t plane_size, const PartTaps& across,
                                              const PartTaps& down, int i,
                                              std::array<PartValues, 3>& out) {
  constexpr std::size_t bytes = sizeof(WarpLanes);
  WarpLanes x0, x1, x2, x3;
  std::memcpy(&x0, across.w0.data() + i, bytes);
  std::memcpy(&x1, across.w1.data() + i, bytes);
  std::memcpy(&x2, across.w2.data() + i, bytes);
  std::memcpy(&x3, across.w3.data() + i, bytes);
  const std::array weights = {down.w0.data(), down.w1.data(), down.w2.data(), down.w3.data()};
  std::int64_t plane = 0;
  for (PartValues& channel : out) {
    WarpLanes sum{};
    for (std::size_t k = 0; k < 4; ++k) {
      WarpLanes a, b, c, d, weight;
      std::memcpy(&a, rows[k] + plane, bytes);
      std::memcpy(&b, rows[k] + plane + 1, bytes);
      std::memcpy(&c, rows[k] + plane + 2, bytes);
      std::memcpy(&d, rows[k] + plane + 3, bytes);
      std::memcpy(&weight, weights[k] + i, bytes);
      sum += weight * (x0 * a + x1 * b + x2 * c + x3 * d);
    }
    std::memcpy(channel.data() + i, &sum, bytes);
    plane += plane_size;
  }
}

OASIS_CLONES void warp_part(const math::Planes& rgb, int y, int first_x, int count,
                            const PartTaps& across, const PartTaps& down,
                            std::array<PartValues, 3>& out) {
  const int *dx = across.first.data(), *dy = down.first.data();
  std::array<unsigned char, kWarpPart> run_ends;
  unsigned char* ends = run_ends.data();
  for (int i = 0; i + 1 < count; ++i) ends[i] = ((dx[i] ^ dx[i + 1]) | (dy[i] ^ dy[i + 1])) != 0;
  ends[count - 1] = 1;

  const std::int64_t plane_size = rgb.index(1, 0, 0);
  for (int i = 0; i < count;) {
    const int x = first_x + i, left = x + dx[i], top = y + dy[i];
    // Count the pixels whose taps stay inside the row and whose SIMD loads stay inside the plane.
    const std::int64_t before_end = rgb.values + plane_size - rgb.row(0, top + 3);
    const std::int64_t available =
        std::min<std::int64_t>(rgb.width, before_end - kWarpLanes) - 3 - left;
    if (left < 0 || available <= 0) {
      const auto at = static_cast<std::size_t>(i++);
      int c = 0;
      for (PartValues& channel : out)
        channel[at] = math::warped(rgb, c++, y, x, across[at], down[at]);
      continue;
    }
    const auto* last = static_cast<const unsigned char*>(
        std::memchr(ends + i, 1, static_cast<std::size_t>(count - i)));
    const int end = i + static_cast<int>(std::min<std::int64_t>(available, last + 1 - (ends + i)));
    std::array rows = {rgb.row(0, top) + left, rgb.row(0, top + 1) + left,
                       rgb.row(0, top + 2) + left, rgb.row(0, top + 3) + left};
    const std::int64_t to_next = rgb.row(0, top + 4) - rgb.row(0, top + 3);
    // The last vector may write past `end`; the next run overwrites those pixels.
    for (; i < end; i += kWarpLanes) {
      // Prefetch the one new input row that the next output row will need.
      for (int c = 0; c < 3; ++c) __builtin_prefetch(rows[3] + to_next + c * plane_size, 0, 2);
      warp_lanes(rows, plane_size, across, down, i, out);
      for (const float*& row : rows) row += kWarpLanes;
    }
    i = end;
  }
}

}  // namespace

void warp_row(const math::Planes& rgb, int y, const Between& dx, const Between& dy, int scale,
              const std::array<float*, 3>& out) {
  PartTaps across{}, down{};
  std::array<PartValues, 3> part;
  for (int x = 0; x < rgb.width; x += kWarpPart) {
    const int count = std::min(kWarpPart, rgb.width - x);
    const auto find = [&](const Between& motion, PartTaps& taps) {
      find_taps({motion.upper + x, motion.lower + x, motion.fraction},
                static_cast<std::size_t>(count), static_cast<float>(scale), &taps);
    };
    find(dx, across);
    find(dy, down);
    warp_part(rgb, y, x, count, across, down, part);
    for (std::size_t c = 0; c < 3; ++c) std::copy_n(part[c].data(), count, out[c] + x);
  }
}

}  // namespace oasis::frame_ops
