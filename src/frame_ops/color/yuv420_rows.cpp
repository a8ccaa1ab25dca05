// Converts between YUV 4:2:0 and RGB on the CPU. Each thread keeps the few chroma rows that it is
// filtering in cache, so the frame is read once and written once.
#include <ATen/Parallel.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/cpu_clones.h"
#include "frame_ops/color/yuv420_paths.h"
#include "kernels/yuv420_math.h"

namespace oasis::frame_ops {
namespace {

using kernels::kChromaDownReach;
using kernels::kChromaDownTaps;
using kernels::kChromaUpReach;
using kernels::kChromaUpTaps;

constexpr std::int64_t kYuvRowsPerTask = 32;

/// A row of floats with a margin at each end, for filter taps that read beyond the row.
class MarginedRow {
 public:
  explicit MarginedRow(int size)
      : size_(size), values_(static_cast<std::size_t>(size + kMargin + kMargin)) {}

  float* data() { return values_.data() + kMargin; }

  /// Fills both margins by mirroring the row, as `kernels::mirrored_index` defines.
  void fill_margins(int padded) {
    for (int i = 0; i < kMargin; ++i) {
      data()[-1 - i] = data()[kernels::mirrored_index(-1 - i, size_, padded)];
      data()[size_ + i] = data()[kernels::mirrored_index(size_ + i, size_, padded)];
    }
  }

 private:
  static constexpr int kMargin = kChromaDownTaps - kChromaDownReach;

  int size_;
  std::vector<float> values_;
};

template <class Sample>
Sample* sample_row(const kernels::YuvPlane& plane, std::int64_t y) {
  return static_cast<Sample*>(plane.data) + y * plane.row_stride;
}

/// Interpolates a chroma plane vertically at pixel row `y`, and subtracts the neutral chroma value.
template <class Sample>
OASIS_CLONES_EXACT void interpolate_chroma_rows(const kernels::YuvPlane& plane, int y, int height,
                                                std::int64_t count,
                                                const kernels::YuvCoefficients& c,
                                                float* __restrict out) {
  const std::int64_t stride = plane.column_stride;
  const float zero = c.chroma_zero;
  std::fill_n(out, count, 0.0F);
  for (int i = 0; i < kChromaUpTaps; ++i) {
    const float weight = c.vertical.up[y % 2][i];
    if (weight == 0) continue;
    const Sample* row =
        sample_row<Sample>(plane, kernels::chroma_index(y / 2 - kChromaUpReach + i, height));
    for (std::int64_t x = 0; x < count; ++x) {
      out[x] += weight * (static_cast<float>(row[x * stride]) - zero);
    }
  }
}

/// Upsamples a row of `count` chroma samples to `2 * count`.
OASIS_CLONES_EXACT void interpolate_chroma_columns(const float* in, std::int64_t count,
                                                   const kernels::ChromaFilter& taps,
                                                   float* __restrict out) {
  const kernels::ChromaFilter filter = taps;
  for (std::int64_t x = 0; x < count; ++x) {
    float even = 0, odd = 0;
    for (int i = 0; i < kChromaUpTaps; ++i) {
      even += filter.up[0][i] * in[x - kChromaUpReach + i];
      odd += filter.up[1][i] * in[x - kChromaUpReach + i];
    }
    out[2 * x] = even;
    out[2 * x + 1] = odd;
  }
}

template <class Sample>
OASIS_CLONES_EXACT void write_rgb_row(const Sample* luma, const float* u, const float* v,
                                      std::int64_t count,
                                      const kernels::YuvCoefficients& coefficients,
                                      float* __restrict red, float* __restrict green,
                                      float* __restrict blue) {
  const kernels::YuvCoefficients c = coefficients;
  for (std::int64_t x = 0; x < count; ++x) {
    const kernels::RgbValue pixel = kernels::rgb_of(c, static_cast<float>(luma[x]), u[x], v[x]);
    red[x] = pixel.r;
    green[x] = pixel.g;
    blue[x] = pixel.b;
  }
}

/// Converts the pixel rows [begin, end) to RGB.
template <class Sample>
void yuv_rows_to_rgb(const kernels::YuvImage& from, const kernels::YuvCoefficients& c,
                     const kernels::RgbImage<float>& to, int begin, int end) {
  const int columns = (from.width + 1) / 2;
  MarginedRow narrow(columns);
  std::vector<float> u(2 * static_cast<std::size_t>(columns)), v(u.size());
  for (int y = begin; y < end; ++y) {
    const auto interpolate = [&](const kernels::YuvPlane& plane, float* wide) {
      interpolate_chroma_rows<Sample>(plane, y, from.height, columns, c, narrow.data());
      narrow.fill_margins(kernels::padded_luma_size(from.width) / 2);
      interpolate_chroma_columns(narrow.data(), columns, c.horizontal, wide);
    };
    interpolate(from.u, u.data());
    interpolate(from.v, v.data());
    float* red = to.data + y * to.row_stride;
    write_rgb_row(sample_row<Sample>(from.y, y), u.data(), v.data(), from.width, c, red,
                  red + to.plane_stride, red + 2 * to.plane_stride);
  }
}

/// Converts a row of RGB to Y, U and V in code values, without the black and neutral chroma
/// offsets.
OASIS_CLONES_EXACT void apply_yuv_matrix(const float* red, std::int64_t plane_stride,
                                         std::int64_t count,
                                         const kernels::YuvCoefficients& coefficients,
                                         float* __restrict y, float* __restrict u,
                                         float* __restrict v) {
  const kernels::YuvCoefficients c = coefficients;
  for (std::int64_t x = 0; x < count; ++x) {
    const kernels::RgbValue pixel{red[x], red[plane_stride + x], red[2 * plane_stride + x]};
    y[x] = kernels::weighted(c.to_y, pixel);
    u[x] = kernels::weighted(c.to_u, pixel);
    v[x] = kernels::weighted(c.to_v, pixel);
  }
}

/// Sets `out[x]` to the weighted sum of `taps[i][step * x]` over all taps i.
template <std::int64_t step>
OASIS_CLONES_EXACT void filter_chroma(std::array<const float*, kChromaDownTaps> taps,
                                      std::int64_t count, const kernels::ChromaFilter& weights,
                                      float* __restrict out) {
  const kernels::ChromaFilter filter = weights;
  for (std::int64_t x = 0; x < count; ++x) {
    float sum = 0;
    for (std::size_t i = 0; i < taps.size(); ++i) sum += filter.down[i] * taps[i][step * x];
    out[x] = sum;
  }
}

template <class Sample>
OASIS_CLONES_EXACT void write_codes(const float* values, std::int64_t count, float zero, float top,
                                    Sample* __restrict codes, std::int64_t stride) {
  for (std::int64_t x = 0; x < count; ++x) {
    codes[x * stride] = kernels::nearest_code<Sample>(values[x], zero, top);
  }
}

/// Writes the chroma rows [begin, end), and the luma rows that they cover.
template <class Sample>
void rgb_rows_to_yuv(const kernels::RgbImage<const float>& from, const kernels::YuvCoefficients& c,
                     const kernels::YuvImage& to, int begin, int end) {
  const std::int64_t width = to.width, columns = (width + 1) / 2;
  const int first = 2 * begin - kChromaDownReach;
  // A ring buffer of the full-resolution U and V of the most recent pixel rows.
  std::vector<float> ring(static_cast<std::size_t>(width * 2 * kChromaDownTaps));
  const auto kept = [&](int component, int y) {
    return ring.data() + (component * kChromaDownTaps + (y - first) % kChromaDownTaps) * width;
  };
  std::vector<float> values(static_cast<std::size_t>(width));
  MarginedRow wide(to.width);
  int next = first;
  for (int row = begin; row < end; ++row) {
    const int top = 2 * row - kChromaDownReach;
    for (; next < top + kChromaDownTaps; ++next) {
      apply_yuv_matrix(from.data + kernels::luma_index(next, to.height) * from.row_stride,
                       from.plane_stride, width, c, values.data(), kept(0, next), kept(1, next));
      if (next < 2 * begin || next >= std::min(2 * end, to.height)) continue;
      write_codes(values.data(), width, c.luma_zero, c.top, sample_row<Sample>(to.y, next), 1);
    }
    for (int component = 0; component < 2; ++component) {
      std::array<const float*, kChromaDownTaps> rows{}, neighbours{};
      for (std::size_t i = 0; i < rows.size(); ++i) {
        rows[i] = kept(component, top + static_cast<int>(i));
        neighbours[i] = wide.data() - kChromaDownReach + i;
      }
      filter_chroma<1>(rows, width, c.vertical, wide.data());
      wide.fill_margins(kernels::padded_luma_size(to.width));
      filter_chroma<2>(neighbours, columns, c.horizontal, values.data());
      const kernels::YuvPlane& plane = component == 0 ? to.u : to.v;
      write_codes(values.data(), columns, c.chroma_zero, c.top, sample_row<Sample>(plane, row),
                  plane.column_stride);
    }
  }
}

}  // namespace

void yuv_to_rgb_by_rows(const YuvPlanes& planes, const kernels::YuvCoefficients& coefficients,
                        const at::Tensor& rgb) {
  const kernels::YuvImage from = yuv_image(planes);
  const kernels::RgbImage<float> to{rgb.mutable_data_ptr<float>(), rgb.stride(0), rgb.stride(1)};
  const auto convert = from.wide ? yuv_rows_to_rgb<std::uint16_t> : yuv_rows_to_rgb<std::uint8_t>;
  at::parallel_for(0, from.height, kYuvRowsPerTask, [&](std::int64_t begin, std::int64_t end) {
    convert(from, coefficients, to, static_cast<int>(begin), static_cast<int>(end));
  });
}

void rgb_to_yuv_by_rows(const at::Tensor& rgb, const kernels::YuvCoefficients& coefficients,
                        const YuvPlanes& planes) {
  const kernels::RgbImage<const float> from{rgb.const_data_ptr<float>(), rgb.stride(0),
                                            rgb.stride(1)};
  const kernels::YuvImage to = yuv_image(planes);
  const auto convert = to.wide ? rgb_rows_to_yuv<std::uint16_t> : rgb_rows_to_yuv<std::uint8_t>;
  at::parallel_for(0, planes.u.size(0), kYuvRowsPerTask, [&](std::int64_t begin, std::int64_t end) {
    convert(from, coefficients, to, static_cast<int>(begin), static_cast<int>(end));
  });
}

}  // namespace oasis::frame_ops
