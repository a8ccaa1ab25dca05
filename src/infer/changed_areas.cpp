#include "infer/changed_areas.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>

#include <algorithm>
#include <array>
#include <opencv2/imgproc.hpp>

#include "frame_ops/temporal/stabilise.h"

namespace oasis::infer {
namespace {

constexpr std::int64_t kCell = 8;  // side of a square cell, in pixels
// A changed cell also marks its neighbours within this many cells.
constexpr std::int64_t kNextTo = 2;
constexpr double kSeen = 0.5 / 255;   // the smallest brightness change that is visible
constexpr double kLight = 8.0 / 255;  // a cell has changed if its mean changes by more than this
// Partial upscaling pays off if the areas cover at most this many quarters of the frame.
constexpr std::int64_t kWorthwhile = 3;

/// The largest difference that counts as noise, as a function of the measured noise level.
struct NoiseLimit {
  double least, per_noise, most;

  double with(double noise) const { return std::min(least + per_noise * noise, most); }
};
// The limit for the change of a single pixel.
constexpr NoiseLimit kPixel{2.5 / 255, 8, 24.0 / 255};
// The limit for the change of 3x3 means, as their root mean square over a cell.
constexpr NoiseLimit kMoved{0.5 / 255, 1, 1.5 / 255};

model::Span grown(const model::Span& span, std::int64_t margin, std::int64_t size) {
  const std::int64_t first = std::max<std::int64_t>(0, span.first - margin);
  return {first, std::min(size, span.first + span.count + margin) - first};
}

/// Means of cells, `[1, C, h, w]` -> `[1, C, rows, columns]`.
at::Tensor means_of_cells(const at::Tensor& image) {
  return at::avg_pool2d(image, kCell, kCell, 0, /*ceil_mode=*/true);
}

/// Means of 3x3 pixels with zeros beyond the edges, in a fraction of the time of `avg_pool2d`.
at::Tensor means_around(const at::Tensor& planes) {
  at::Tensor sums = at::constant_pad_nd(planes, {1, 1, 1, 1});
  for (const std::int64_t axis : {2, 3}) {
    const auto from = [&](std::int64_t first) {
      return sums.narrow(axis, first, planes.size(axis));
    };
    sums = (from(0) + from(1)).add_(from(2));
  }
  return sums.div_(9);
}

/// Upsamples per-cell values bilinearly to `[1, C, h, w]`.
at::Tensor spread(const at::Tensor& cells, std::int64_t h, std::int64_t w) {
  return at::upsample_bilinear2d(cells, {kCell * cells.size(2), kCell * cells.size(3)},
                                 /*align_corners=*/false)
      .narrow(2, 0, h)
      .narrow(3, 0, w)
      .contiguous();
}

/// Returns a mask `[rows, columns]` that is 1 for changed cells and their neighbours. It tests the
/// change of each cell's mean (`means`), and each pixel's `change` minus the smooth brightness
/// change (`light`).
at::Tensor changed_cells(const at::Tensor& change, const at::Tensor& means,
                         const at::Tensor& light) {
  const at::Tensor fine = change - light;
  const at::Tensor most = at::max_pool2d(fine.abs(), kCell, kCell, 0, 1, /*ceil_mode=*/true);
  const at::Tensor coherent = means_of_cells(means_around(fine).square_());
  const double noise = frame_ops::noise_level(change[0], light[0]);
  const double moved = kMoved.with(noise);
  const at::Tensor changed = most.gt(kPixel.with(noise))
                                 .logical_or_(coherent.gt(moved * moved))
                                 .logical_or_(means.abs().gt(kLight))
                                 .any(1, /*keepdim=*/true);
  const at::Tensor cells = at::max_pool2d(changed.to(at::kFloat), 2 * kNextTo + 1, 1, kNextTo);
  return cells[0][0].to(at::kByte).contiguous();
}

/// Appends to `found` rectangles that cover all non-zero cells of `part`. A rectangle is split in
/// two whenever the halves together have a smaller area than the whole, margins included.
void cover(const cv::Mat& cells, const cv::Rect& part, int margin, std::vector<cv::Rect>& found) {
  const auto box_of = [&cells](const cv::Rect& rect) {
    std::vector<cv::Point> positions;
    cv::findNonZero(cells(rect), positions);
    cv::Rect box;  // cv::boundingRect is in another library from OpenCV 5 on
    for (const cv::Point& position : positions) box |= cv::Rect(position, cv::Size(1, 1));
    return box + rect.tl();
  };
  const auto cost = [margin](const cv::Rect& box) {
    return box.empty() ? 0 : (box.width + 2 * margin) * (box.height + 2 * margin);
  };
  const cv::Rect whole = box_of(part);
  if (whole.empty()) return;
  int least = cost(whole);
  std::array<cv::Rect, 2> halves;
  const auto try_cut = [&](const cv::Rect& first, const cv::Rect& second) {
    const std::array<cv::Rect, 2> boxes{box_of(first), box_of(second)};
    const int both = cost(boxes[0]) + cost(boxes[1]);
    if (both >= least) return;
    least = both;
    halves = boxes;
  };
  const auto [x, y, width, height] = std::array{whole.x, whole.y, whole.width, whole.height};
  for (int i = 1; i < height; ++i) try_cut({x, y, width, i}, {x, y + i, width, height - i});
  for (int i = 1; i < width; ++i) try_cut({x, y, i, height}, {x + i, y, width - i, height});
  if (halves[0].empty()) {
    found.push_back(whole);
    return;
  }
  for (const cv::Rect& half : halves) cover(cells, half, margin, found);
}

}  // namespace

Area Area::with_margin(std::int64_t margin, Size frame) const {
  return {grown(rows, margin, frame.height), grown(cols, margin, frame.width)};
}

Changes ChangedAreas::push(const at::Tensor& frame, std::int64_t margin) {
  const Size size{frame.size(2), frame.size(1)};
  const Area whole{{0, size.height}, {0, size.width}};
  if (made_.defined()) {
    const at::Tensor change = (frame - made_).unsqueeze(0);
    const at::Tensor means = means_of_cells(change);
    const at::Tensor light = spread(means, size.height, size.width);
    const at::Tensor cells = changed_cells(change, means, light);
    const cv::Mat map(static_cast<int>(cells.size(0)), static_cast<int>(cells.size(1)), CV_8U,
                      cells.data_ptr());
    std::vector<cv::Rect> boxes;
    cover(map, {0, 0, map.cols, map.rows}, static_cast<int>(margin / kCell), boxes);
    Changes changes;
    std::int64_t pixels = 0;
    for (const cv::Rect& box : boxes) {
      changes.areas.push_back({grown({kCell * box.y, kCell * box.height}, 0, size.height),
                               grown({kCell * box.x, kCell * box.width}, 0, size.width)});
      pixels += changes.areas.back().with_margin(margin, size).pixels();
    }
    if (4 * pixels <= kWorthwhile * whole.pixels()) {
      for (const Area& area : changes.areas) {
        area.of(made_).copy_(area.of(frame));
        area.of(light).zero_();
      }
      if (light.abs().max().item<double>() > kSeen) changes.light = light.squeeze(0);
      return changes;
    }
  }
  made_ = frame.clone();
  return {{whole}, {}};
}

}  // namespace oasis::infer
