#include "media/color/cell_means.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <opencv2/imgproc.hpp>

#include "core/cpu_clones.h"
#include "core/yuv_coding.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

/// The weights with which consecutive samples along one axis, starting at index `first`, contribute
/// to the mean of one grid cell.
struct CellWeights {
  int first = 0;
  std::vector<float> weights;
};
using AxisWeights = std::vector<CellWeights>;

AxisWeights luma_axis(int pixels, int cells) {
  const double side = static_cast<double>(pixels) / cells;
  AxisWeights axis;
  for (int cell = 0; cell < cells; ++cell) {
    const double begin = cell * side, end = (cell + 1) * side;
    CellWeights& taps = axis.emplace_back();
    taps.first = static_cast<int>(begin);
    for (int x = taps.first; x < end && x < pixels; ++x) {
      const double covered = std::min(x + 1.0, end) - std::max<double>(x, begin);
      taps.weights.push_back(static_cast<float>(covered / side));
    }
  }
  return axis;
}

/// Converts the cell weights of the `luma` pixels to weights of the chroma samples, for Catmull-Rom
/// upsampling with mirrored edges. `site` is the position of the first chroma sample, in pixels.
AxisWeights chroma_axis(const AxisWeights& luma, int samples, double site) {
  AxisWeights axis;
  for (const CellWeights& pixels : luma) {
    const int count = static_cast<int>(pixels.weights.size());
    CellWeights& taps = axis.emplace_back();
    taps.first = std::max(0, pixels.first / 2 - 2);
    const int end = std::min(samples, (pixels.first + count) / 2 + 3);
    taps.weights.resize(static_cast<std::size_t>(end - taps.first));
    int x = pixels.first;
    for (const float weight : pixels.weights) {
      const double position = (x++ - site) / 2;
      const int below = static_cast<int>(std::floor(position));
      for (int i = below - 1; i <= below + 2; ++i) {
        const int inside = i < 0 ? -1 - i : std::min(i, 2 * samples - 1 - i);
        taps.weights[static_cast<std::size_t>(inside - taps.first)] +=
            static_cast<float>(weight * catmull_rom(i - position));
      }
    }
  }
  return axis;
}

OASIS_CLONES_EXACT void add_weighted_row(const std::uint8_t* row, bool words, float weight,
                                         std::size_t count, float* __restrict sums) {
  if (words) {
    const auto* samples = reinterpret_cast<const std::uint16_t*>(row);
    for (std::size_t x = 0; x < count; ++x) sums[x] += weight * static_cast<float>(samples[x]);
  } else {
    for (std::size_t x = 0; x < count; ++x) sums[x] += weight * static_cast<float>(row[x]);
  }
}

/// Returns each grid cell's mean of component 0 (Y), 1 (U) or 2 (V), in code values.
std::vector<double> component_means(const YuvImage& image, std::size_t component,
                                    const AxisWeights& across, const AxisWeights& down) {
  const YuvLayout& layout = image.layout;
  const bool interleaved = layout.semi_planar && component > 0;
  const std::size_t plane = interleaved ? 1 : component, step = interleaved ? 2 : 1;
  const std::size_t offset = component - plane;
  const int width = component == 0 ? layout.width : layout.chroma_width();
  std::vector<float> sums(step * static_cast<std::size_t>(width));
  std::vector<double> means;
  means.reserve(down.size() * across.size());
  for (const CellWeights& rows : down) {
    std::ranges::fill(sums, 0.0F);
    std::ptrdiff_t y = rows.first;
    for (const float weight : rows.weights) {
      add_weighted_row(image.planes[plane] + y++ * image.strides[plane], layout.depth > 8, weight,
                       sums.size(), sums.data());
    }
    for (const CellWeights& columns : across) {
      double mean = 0;
      auto x = static_cast<std::size_t>(columns.first);
      for (const double weight : columns.weights) mean += weight * sums[step * x++ + offset];
      means.push_back(mean / (1 << layout.shift()));
    }
  }
  return means;
}

}  // namespace

std::vector<float> cell_means(const Frame& frame, int cols, int rows) {
  std::vector<float> means(std::size_t{3} * static_cast<std::size_t>(cols) *
                           static_cast<std::size_t>(rows));
  const cv::Mat all(3 * rows, cols, CV_32F, means.data());
  for (int c = 0; c < 3; ++c) {
    const cv::Mat plane(frame.height, frame.width, CV_32F, const_cast<float*>(frame.plane(c)));
    cv::Mat cells = all.rowRange(c * rows, (c + 1) * rows);
    cv::resize(plane, cells, cells.size(), 0, 0, cv::INTER_AREA);
  }
  return means;
}

std::vector<float> cell_means(const YuvImage& image, int cols, int rows) {
  const YuvLayout& layout = image.layout;
  const auto weights = luma_weights(layout.matrix);
  if (!weights) throw Error("a YUV image has a matrix without luma weights");
  const auto [kr, kb] = *weights;
  const auto [site_x, site_y] = chroma_site(layout.chroma_location);
  const AxisWeights across = luma_axis(layout.width, cols), down = luma_axis(layout.height, rows);
  const AxisWeights chroma_across = chroma_axis(across, layout.chroma_width(), site_x);
  const AxisWeights chroma_down = chroma_axis(down, layout.chroma_height(), site_y);
  const std::vector<double> y = component_means(image, 0, across, down);
  const std::vector<double> u = component_means(image, 1, chroma_across, chroma_down);
  const std::vector<double> v = component_means(image, 2, chroma_across, chroma_down);

  const YuvLevels levels = yuv_levels(layout.depth, layout.full_range);
  const std::size_t cells = y.size();
  std::vector<float> means(3 * cells);
  for (std::size_t i = 0; i < cells; ++i) {
    const double luma = (y[i] - levels.luma_zero) / levels.luma_span;
    const double red = luma + 2 * (1 - kr) * (v[i] - levels.chroma_zero) / levels.chroma_span;
    const double blue = luma + 2 * (1 - kb) * (u[i] - levels.chroma_zero) / levels.chroma_span;
    means[i] = static_cast<float>(red);
    means[cells + i] = static_cast<float>((luma - kr * red - kb * blue) / (1 - kr - kb));
    means[2 * cells + i] = static_cast<float>(blue);
  }
  return means;
}

}  // namespace oasis::media
