#include "kernels/yuv420.h"

#include <device_intrinsics.h>

#include "kernels/row_blocks.h"

namespace oasis::kernels {
namespace {

// Each block of rgb_to_yuv writes a tile of chroma samples, one per thread, and the luma of the
// pixels that they cover.
constexpr int kTileColumns = 32;
constexpr int kTileRows = 8;
constexpr int kTileThreads = kTileColumns * kTileRows;
constexpr int kSeenColumns = 2 * kTileColumns + kChromaDownTaps - 2;
constexpr int kSeenRows = 2 * kTileRows + kChromaDownTaps - 2;
constexpr int kSeenPixels = kSeenRows * kSeenColumns;
constexpr int kFilteredPixels = kTileRows * kSeenColumns;

struct alignas(8) Chroma {
  float u, v;
};
constexpr int kChromaBytes = sizeof(Chroma);

template <class Sample>
OASIS_DEVICE Sample& sample_at(const YuvPlane& plane, int x, int y) {
  return static_cast<Sample*>(plane.data)[y * plane.row_stride + x * plane.column_stride];
}

/// Each thread writes the 2x2 pixels of one chroma sample.
template <class Sample>
OASIS_KERNEL(kRowBlockThreads)
void yuv_to_rgb_kernel(YuvImage from, YuvCoefficients c, RgbImage<float> to) {
  const RowBlockPixel at = row_block_pixel((from.width + 1) / 2);
  if (2 * at.x >= from.width) return;
  Chroma sums[2][2] = {};
  OASIS_UNROLL for (int j = 0; j < kChromaUpTaps; ++j) {
    const int column = chroma_index(at.x - kChromaUpReach + j, from.width);
    Chroma rows[2] = {};
    OASIS_UNROLL for (int i = 0; i < kChromaUpTaps; ++i) {
      const int row = chroma_index(at.y - kChromaUpReach + i, from.height);
      const float u = static_cast<float>(sample_at<Sample>(from.u, column, row)) - c.chroma_zero;
      const float v = static_cast<float>(sample_at<Sample>(from.v, column, row)) - c.chroma_zero;
      OASIS_UNROLL for (int dy = 0; dy < 2; ++dy) {
        rows[dy].u += c.vertical.up[dy][i] * u;
        rows[dy].v += c.vertical.up[dy][i] * v;
      }
    }
    OASIS_UNROLL for (int k = 0; k < 4; ++k) {
      sums[k / 2][k % 2].u += c.horizontal.up[k % 2][j] * rows[k / 2].u;
      sums[k / 2][k % 2].v += c.horizontal.up[k % 2][j] * rows[k / 2].v;
    }
  }
  OASIS_UNROLL for (int k = 0; k < 4; ++k) {
    const int x = 2 * at.x + k % 2, y = 2 * at.y + k / 2;
    if (x >= from.width || y >= from.height) continue;
    const Chroma chroma = sums[k / 2][k % 2];
    const RgbValue pixel =
        rgb_of(c, static_cast<float>(sample_at<Sample>(from.y, x, y)), chroma.u, chroma.v);
    float* red = to.data + y * to.row_stride + x;
    red[0] = pixel.r;
    red[to.plane_stride] = pixel.g;
    red[2 * to.plane_stride] = pixel.b;
  }
}

/// Applies the vertical or horizontal downsampling filter to values that are `stride` apart.
OASIS_DEVICE Chroma filtered_chroma(const ChromaFilter& filter, SharedPtr<Chroma> values, int first,
                                    int stride) {
  Chroma sum = {};
  OASIS_UNROLL for (int i = 0; i < kChromaDownTaps; ++i) {
    const Chroma value = values[first + i * stride];
    sum.u += filter.down[i] * value.u;
    sum.v += filter.down[i] * value.v;
  }
  return sum;
}

template <class Sample>
OASIS_KERNEL(kTileThreads)
void rgb_to_yuv_kernel(RgbImage<const float> from, YuvCoefficients c, YuvImage to, int per_row) {
  SharedPtr<Chroma> seen = shared_array<Chroma>(0, kSeenPixels);
  SharedPtr<Chroma> filtered = shared_array<Chroma>(kSeenPixels * kChromaBytes, kFilteredPixels);
  const int left = block_index().x % per_row * kTileColumns;
  const int top = block_index().x / per_row * kTileRows;

  for (int i = thread_index(); i < kSeenPixels; i += kTileThreads) {
    const int dx = i % kSeenColumns - kChromaDownReach, dy = i / kSeenColumns - kChromaDownReach;
    const int x = 2 * left + dx, y = 2 * top + dy;
    const float* red =
        from.data + luma_index(y, to.height) * from.row_stride + luma_index(x, to.width);
    const RgbValue pixel{red[0], red[from.plane_stride], red[2 * from.plane_stride]};
    seen[i] = Chroma{weighted(c.to_u, pixel), weighted(c.to_v, pixel)};
    const bool in_tile = dx >= 0 && dx < 2 * kTileColumns && dy >= 0 && dy < 2 * kTileRows;
    if (in_tile && x < to.width && y < to.height) {
      sample_at<Sample>(to.y, x, y) =
          nearest_code<Sample>(weighted(c.to_y, pixel), c.luma_zero, c.top);
    }
  }
  syncthreads();

  for (int i = thread_index(); i < kFilteredPixels; i += kTileThreads) {
    const int first = i / kSeenColumns * 2 * kSeenColumns + i % kSeenColumns;
    filtered[i] = filtered_chroma(c.vertical, seen, first, kSeenColumns);
  }
  syncthreads();

  const int column = thread_index() % kTileColumns, row = thread_index() / kTileColumns;
  const int x = left + column, y = top + row;
  if (2 * x >= to.width || 2 * y >= to.height) return;
  const Chroma chroma = filtered_chroma(c.horizontal, filtered, row * kSeenColumns + 2 * column, 1);
  sample_at<Sample>(to.u, x, y) = nearest_code<Sample>(chroma.u, c.chroma_zero, c.top);
  sample_at<Sample>(to.v, x, y) = nearest_code<Sample>(chroma.v, c.chroma_zero, c.top);
}

}  // namespace

void yuv_to_rgb(const YuvImage& from, const YuvCoefficients& coefficients,
                const RgbImage<float>& to, Stream stream) {
  const auto kernel =
      from.wide ? yuv_to_rgb_kernel<std::uint16_t> : yuv_to_rgb_kernel<std::uint8_t>;
  launch("yuv_to_rgb", {row_blocks((from.width + 1) / 2, (from.height + 1) / 2)}, kRowBlockThreads,
         0, stream, kernel, from, coefficients, to);
}

void rgb_to_yuv(const RgbImage<const float>& from, const YuvCoefficients& coefficients,
                const YuvImage& to, Stream stream) {
  const int per_row = (to.width + 2 * kTileColumns - 1) / (2 * kTileColumns);
  const int per_column = (to.height + 2 * kTileRows - 1) / (2 * kTileRows);
  const auto kernel = to.wide ? rgb_to_yuv_kernel<std::uint16_t> : rgb_to_yuv_kernel<std::uint8_t>;
  launch("rgb_to_yuv", {per_row * per_column}, kTileThreads,
         (kSeenPixels + kFilteredPixels) * kChromaBytes, stream, kernel, from, coefficients, to,
         per_row);
}

}  // namespace oasis::kernels
