#include "degrade/blur.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <opencv2/core/utility.hpp>
#include <opencv2/imgproc.hpp>
#include <vector>

#include "core/cpu_clones.h"

namespace oasis::degrade {
namespace {

// Of the sum 1: times 255 it is far below the rounding of float sums.
constexpr double negligible = 1e-8;

double ring_weight(const cv::Mat& kernel, int inset) {
  double sum = 0;
  const int last = kernel.rows - 1 - inset;
  for (int i = inset; i <= last; ++i) {
    sum += std::abs(kernel.at<double>(inset, i)) + std::abs(kernel.at<double>(last, i)) +
           std::abs(kernel.at<double>(i, inset)) + std::abs(kernel.at<double>(i, last));
  }
  return sum;
}

cv::Mat trim(const cv::Mat& kernel) {
  int inset = 0;
  double dropped = 0;
  while (2 * inset + 1 < kernel.rows) {
    dropped += ring_weight(kernel, inset);
    if (dropped > negligible) break;
    ++inset;
  }
  const cv::Range kept(inset, kernel.rows - inset);
  return kernel(kept, kept);
}

// Whether K[i,j] K[c,c] = K[i,c] K[c,j]: then K is the product of its middle column and middle row
// divided by its centre.
bool is_product(const cv::Mat& kernel) {
  const int c = kernel.rows / 2;
  const double centre = kernel.at<double>(c, c);
  for (int i = 0; i < kernel.rows; ++i) {
    for (int j = 0; j < kernel.cols; ++j) {
      const double product = kernel.at<double>(i, c) * kernel.at<double>(c, j);
      if (std::abs(kernel.at<double>(i, j) * centre - product) > 1e-12 * centre * centre) {
        return false;
      }
    }
  }
  return true;
}

constexpr int kRows = 4;    // of the output, computed together: a loaded input serves all of them
constexpr int kWidth = 24;  // floats of a row, kept with the others in registers

/// One strip of `kRows` output rows. `source` is the top left input of its first output, and
/// `weights` is the kernel with `kRows - 1` empty rows before and after it.
struct Strip {
  const float* source;
  float* target;
  std::ptrdiff_t source_step, target_step;
  const float* weights;
  int size, channels;
};

/// Computes blocks of `kCount` vectors from column `x` on, while they end at or before `end`.
/// Returns the next column. Each output is summed in the same order for every vector type.
template <typename Vector, int kCount>
[[gnu::always_inline]] inline int correlate_blocks(const Strip& strip, int x, int end) {
  constexpr int lanes = sizeof(Vector) / sizeof(float);
  for (; x + kCount * lanes <= end; x += kCount * lanes) {
    Vector sums[kRows][kCount] = {};
    for (int i = 0; i < strip.size + kRows - 1; ++i) {
      for (int j = 0; j < strip.size; ++j) {
        const float* values = strip.source + i * strip.source_step + x + j * strip.channels;
#pragma GCC unroll 8
        for (int v = 0; v < kCount; ++v) {
          Vector value;
          std::memcpy(&value, values + v * lanes, sizeof value);
#pragma GCC unroll 4
          for (int r = 0; r < kRows; ++r) {
            sums[r][v] += strip.weights[(i - r + kRows - 1) * strip.size + j] * value;
          }
        }
      }
    }
#pragma GCC unroll 32
    for (int n = 0; n < kRows * kCount; ++n) {
      const Vector sum = sums[n / kCount][n % kCount];
      std::memcpy(strip.target + n / kCount * strip.target_step + x + n % kCount * lanes, &sum,
                  sizeof sum);
    }
  }
  return x;
}

/// `width` is a multiple of `kWidth`.
OASIS_CLONES void correlate_strip(const Strip& strip, int width) {
#if defined(__x86_64__)
  using Floats16 = float __attribute__((vector_size(64)));
  using Floats8 = float __attribute__((vector_size(32)));
  const int x =
      __builtin_cpu_supports("avx512f") ? correlate_blocks<Floats16, 6>(strip, 0, width) : 0;
  correlate_blocks<Floats8, kWidth / 8>(strip, x, width);
#else
  using Floats4 = float __attribute__((vector_size(16)));
  correlate_blocks<Floats4, kWidth / 4>(strip, 0, width);
#endif
}

// Direct correlation of a CV_32FC3 frame with a CV_32F kernel, border reflect-101. From 13 taps a
// side OpenCV's filter2D goes through a DFT; this takes a fraction of its time.
cv::Mat correlate(const cv::Mat& frame, const cv::Mat& kernel) {
  const int size = kernel.rows, radius = size / 2, channels = frame.channels();
  const int rows = cv::roundUp(frame.rows, kRows);
  // So many pixels a row that whole blocks fit.
  const int columns = cv::roundUp(frame.cols, kWidth);
  cv::Mat padded;  // a part of a larger picture is not to see the rest, as OpenCV would let it
  cv::copyMakeBorder(frame, padded, radius, radius + rows - frame.rows, radius,
                     radius + columns - frame.cols, cv::BORDER_REFLECT_101 | cv::BORDER_ISOLATED);
  std::vector<float> weights(static_cast<std::size_t>((size + 2 * kRows - 2) * size));
  for (int i = 0; i < size; ++i) {
    std::copy(kernel.ptr<float>(i), kernel.ptr<float>(i) + size,
              weights.begin() + (i + kRows - 1) * size);
  }
  cv::Mat result(rows, columns, frame.type());
  // Subnormal weights are far too small to reach a sum, but they slow down every multiplication.
  std::ranges::replace_if(
      weights, [](float weight) { return std::fpclassify(weight) == FP_SUBNORMAL; }, 0.0F);
  for (int y = 0; y < rows; y += kRows) {
    correlate_strip(
        {padded.ptr<float>(y), result.ptr<float>(y), static_cast<std::ptrdiff_t>(padded.step1()),
         static_cast<std::ptrdiff_t>(result.step1()), weights.data(), size, channels},
        cv::roundUp(frame.cols * channels, kWidth));
  }
  return result(cv::Rect(0, 0, frame.cols, frame.rows));
}

}  // namespace

BlurFilter::BlurFilter(const cv::Mat& kernel) {
  const cv::Mat trimmed = trim(kernel);
  trimmed.convertTo(kernel_, CV_32F);
  if (!is_product(trimmed)) return;
  const int c = trimmed.rows / 2;
  trimmed.col(c).convertTo(column_, CV_32F);
  trimmed.row(c).convertTo(row_, CV_32F, 1 / trimmed.at<double>(c, c));
}

cv::Mat BlurFilter::operator()(const cv::Mat& frame) const {
  if (row_.empty()) return correlate(frame, kernel_);
  cv::Mat result;
  cv::sepFilter2D(frame, result, CV_32F, row_, column_, {-1, -1}, 0,
                  cv::BORDER_REFLECT_101 | cv::BORDER_ISOLATED);
  return result;
}

}  // namespace oasis::degrade
