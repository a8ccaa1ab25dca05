#include "data/media/checks/thumbnail.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <opencv2/imgproc.hpp>
#include <utility>
#include <vector>

namespace oasis::data {
namespace {

constexpr int kCells = Thumbnail::kSide;
constexpr double kLeastContrast = 1.0;
constexpr int kSketchNorm = 127;

cv::Mat cells_of(const Thumbnail& thumbnail) {
  cv::Mat cells;
  cv::Mat(thumbnail.cells).reshape(1, kCells).convertTo(cells, CV_32F);
  return cells;
}

cv::Mat gaussian(const cv::Mat& image, double sigma) {
  cv::Mat result;
  cv::GaussianBlur(image, result, {}, sigma, sigma, cv::BORDER_REPLICATE | cv::BORDER_ISOLATED);
  return result;
}

/// Removes the finest detail, which shifts and noise change, and the overall gradient, which
/// unrelated landscapes share.
cv::Mat band_pass(const cv::Mat& cells) { return gaussian(cells, 0.8) - gaussian(cells, 2.0); }

double rms_of(const cv::Mat& image) {
  return cv::norm(image) / std::sqrt(static_cast<double>(image.total()));
}

/// Returns the band-passed cells with an RMS of 1. Local contrast is normalised, so that one strong
/// edge does not dominate the correlation.
cv::Mat structure_of(const cv::Mat& cells) {
  const cv::Mat band = band_pass(cells);
  cv::Mat local;
  cv::sqrt(gaussian(band.mul(band), 2.0), local);
  const cv::Mat even = band / (local + rms_of(band) + 1e-6);
  return even / (rms_of(even) + 1e-6);
}

double correlation_of(const cv::Mat& first, const cv::Mat& second) {
  return first.dot(second) / (cv::norm(first) * cv::norm(second) + 1e-9);
}

double correlation_at(const cv::Mat& first, const cv::Mat& second, cv::Point shift) {
  const cv::Rect all({}, first.size()), common = all & (all + shift);
  return correlation_of(first(common), second(common - shift));
}

std::pair<double, cv::Point> best_shift(const cv::Mat& first, const cv::Mat& second, int reach) {
  std::pair<double, cv::Point> best(-1, {});
  for (int y = -reach; y <= reach; ++y) {
    for (int x = -reach; x <= reach; ++x) {
      const double correlation = correlation_at(first, second, {x, y});
      if (correlation > best.first) best = {correlation, {x, y}};
    }
  }
  return best;
}

/// Returns the largest shift to search, in cells: 1, or 2 if a cell is smaller than 4 pixels.
int reach_of(const Thumbnail& first, const Thumbnail& second) {
  const int side =
      std::min(std::max(first.width, second.width), std::max(first.height, second.height));
  return side < 4 * kCells ? 2 : 1;
}

/// Returns the area inside letterbox and pillarbox bars. `brightest` is the per-cell maximum of all
/// compared frames.
cv::Rect inside_bars(const cv::Mat& brightest) {
  constexpr double dark = 16;
  constexpr int widest = kCells / 3;
  const auto bar = [&](bool rows, bool from_end) {
    int count = 0;
    for (; count < widest; ++count) {
      const int line = from_end ? kCells - 1 - count : count;
      if (cv::norm(rows ? brightest.row(line) : brightest.col(line), cv::NORM_INF) > dark) break;
    }
    return count;
  };
  // Bars come in pairs, and end inside the next cell.
  const auto margin = [&](bool rows) {
    const int count = std::min(bar(rows, false), bar(rows, true));
    return count == 0 || count == widest ? 0 : count + 1;
  };
  const int x = margin(false), y = margin(true);
  return {x, y, kCells - 2 * x, kCells - 2 * y};
}

/// Whether degradation artefacts hide a faint original. Heavy degradations turn a blank or faint
/// frame into blotches, but never erase a clear one.
bool is_drowned(const Thumbnail& original, const Thumbnail& copy) {
  return original.is_faint() && copy.contrast > 1.5 * original.contrast;
}

bool is_erased(const Thumbnail& original, const Thumbnail& copy) {
  return original.has_features() && original.contrast > 4 * kLeastContrast &&
         copy.contrast < 0.25 * kLeastContrast;
}

}  // namespace

bool Thumbnail::has_features() const {
  constexpr double noise_in_band = 0.25;  // the fraction of white noise that passes `band_pass`
  if (std::min(width, height) < kSide / 2) return false;
  const double pixels_per_cell = 1.0 * width * height / (kSide * kSide);
  return contrast > kLeastContrast + 2 * noise_in_band * detail / std::sqrt(pixels_per_cell);
}

bool Thumbnail::is_faint() const { return contrast < 4 * kLeastContrast; }

Thumbnail make_thumbnail(const media::Frame& frame) {
  const auto plane = [&frame](int channel) {
    return cv::Mat(frame.height, frame.width, CV_32F, const_cast<float*>(frame.plane(channel)));
  };
  // The weights lie between those of luma, which codecs preserve, and the plain mean, which does
  // not depend on the channel order.
  cv::Mat gray = (0.3 * plane(0) + 0.45 * plane(1) + 0.25 * plane(2)) * 255, fine, cells;
  cv::patchNaNs(gray);
  // Immerkaer, "Fast noise variance estimation", 1996.
  const cv::Matx13f second_difference(1, -2, 1);
  cv::sepFilter2D(gray, fine, CV_32F, second_difference, second_difference);
  cv::resize(gray, cells, {kCells, kCells}, 0, 0, cv::INTER_AREA);
  Thumbnail thumbnail{frame.width, frame.height};
  thumbnail.contrast = static_cast<float>(rms_of(band_pass(cells)));
  thumbnail.detail =
      static_cast<float>(0.209 * cv::norm(fine, cv::NORM_L1) / static_cast<double>(fine.total()));
  cv::Mat stretched(kCells, kCells, CV_8U, thumbnail.cells.data());
  cv::normalize(cells, stretched, 0, 255, cv::NORM_MINMAX, CV_8U);
  return thumbnail;
}

Likeness compare_thumbnails(std::span<const Thumbnail> first, std::span<const Thumbnail> second) {
  Likeness likeness;
  std::vector<std::pair<cv::Mat, cv::Mat>> frames;
  cv::Mat brightest = cv::Mat::zeros(kCells, kCells, CV_32F);
  int reach = 1;
  for (std::size_t i = 0; i < std::min(first.size(), second.size()); ++i) {
    const Thumbnail &a = first[i], &b = second[i];
    if (a.width == 0 || b.width == 0) continue;
    if (a.has_features() && b.has_features() && !is_drowned(a, b)) {
      frames.emplace_back(cells_of(a), cells_of(b));
      brightest = cv::max(brightest, cv::max(frames.back().first, frames.back().second));
      reach = reach_of(a, b);
      likeness.side = std::min({a.width, a.height, b.width, b.height});
    } else if (is_erased(a, b)) {
      ++likeness.frames;
      likeness.least = 0;
    }
  }
  const cv::Rect inside = inside_bars(brightest);
  for (auto& [a, b] : frames) {
    a = structure_of(a(inside));
    b = structure_of(b(inside));
    const auto [correlation, shift] = best_shift(a, b, reach);
    ++likeness.frames;
    likeness.mean += correlation;
    likeness.least = std::min(likeness.least, correlation);
    const cv::Mat a_change = a - frames.front().first, b_change = b - frames.front().second;
    const double a_motion = rms_of(a_change), b_motion = rms_of(b_change);
    if (std::min(a_motion, b_motion) <= likeness.motion) continue;
    likeness.motion = std::min(a_motion, b_motion);
    likeness.step = correlation_at(a_change, b_change, shift);
  }
  likeness.mean /= std::max(likeness.frames, 1);
  return likeness;
}

Sketch make_sketch(const Thumbnail& thumbnail) {
  Sketch sketch = {};
  cv::Mat small, numbers(8, 8, CV_8S, sketch.data());
  cv::resize(structure_of(cells_of(thumbnail)), small, numbers.size(), 0, 0, cv::INTER_AREA);
  small.convertTo(numbers, CV_8S, kSketchNorm / (cv::norm(small) + 1e-6));
  return sketch;
}

double correlate_sketches(const Sketch& first, const Sketch& second) {
  const int product = std::inner_product(first.begin(), first.end(), second.begin(), 0);
  return product / double{kSketchNorm * kSketchNorm};
}

}  // namespace oasis::data
