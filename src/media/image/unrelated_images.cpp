#include "media/image/unrelated_images.h"

#include <algorithm>
#include <opencv2/imgproc.hpp>
#include <utility>

#include "media/image/image_io.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

constexpr std::size_t kSampledPairs = 8;
constexpr int kComparedSide = 1024;  // larger images are downscaled to this longest side
constexpr int kPatchSide = 32;
constexpr int kPatchReach = 64;  // the search radius for motion between frames, in pixels
constexpr std::size_t kFewestPatches = 3, kMostPatches = 16;
constexpr double kLeastPatchDetail = 0.05;  // standard deviation, of values in [0, 1]
constexpr double kMatchingCorrelation = 0.75;

/// Reads an image's green channel and band-pass filters it. This removes fine noise, and the coarse
/// layout that all pages of a book share.
cv::Mat read_detail(const std::filesystem::path& path) {
  Frame frame = read_on_black(path);
  const double scale = std::min(1.0, 1.0 * kComparedSide / std::max(frame.width, frame.height));
  const cv::Size size(std::max(1, cvRound(scale * frame.width)),
                      std::max(1, cvRound(scale * frame.height)));
  cv::Mat gray, fine, rows;
  cv::resize(cv::Mat(frame.height, frame.width, CV_32F, frame.plane(1)), gray, size, 0, 0,
             cv::INTER_AREA);
  cv::GaussianBlur(gray, fine, cv::Size(), 1.0);
  // Subtracting a horizontal blur removes text lines, which are in the same positions on every
  // page.
  cv::blur(fine, rows, cv::Size(kPatchSide / 2 + 1, 1));
  return fine - rows;
}

/// Estimates the standard deviation of the noise from the fifth of the pixels with the least
/// detail. Unlike content, noise leaves no area blank.
double noise_deviation(const cv::Mat& detail) {
  constexpr double quantile_of_normal = 0.25;  // the 20th percentile of |x| for a standard normal x
  const cv::Mat magnitudes = cv::abs(detail);
  std::vector<float> values(magnitudes.ptr<float>(), magnitudes.ptr<float>() + magnitudes.total());
  const auto fifth = values.begin() + std::ssize(values) / 5;
  std::nth_element(values.begin(), fifth, values.end());
  return *fifth / quantile_of_normal;
}

double deviation_of(const cv::Mat& patch) {
  cv::Scalar mean, deviation;
  cv::meanStdDev(patch, mean, deviation);
  return deviation[0];
}

std::vector<cv::Rect> detailed_patches(const cv::Mat& image) {
  const double least_detail = std::max(kLeastPatchDetail, 2.5 * noise_deviation(image));
  std::vector<std::pair<double, cv::Rect>> ranked;
  for (int y = 0; y + kPatchSide <= image.rows; y += kPatchSide) {
    for (int x = 0; x + kPatchSide <= image.cols; x += kPatchSide) {
      const cv::Rect patch(x, y, kPatchSide, kPatchSide);
      const double detail = deviation_of(image(patch));
      if (detail >= least_detail) ranked.emplace_back(detail, patch);
    }
  }
  std::stable_sort(ranked.begin(), ranked.end(),
                   [](const auto& a, const auto& b) { return a.first > b.first; });
  std::vector<cv::Rect> patches;
  for (const auto& entry : ranked) {
    if (patches.size() < kMostPatches) patches.push_back(entry.second);
  }
  return patches;
}

bool reappears(const cv::Mat& from, const cv::Rect& patch, const cv::Mat& in) {
  const cv::Rect around(patch.x - kPatchReach, patch.y - kPatchReach, kPatchSide + 2 * kPatchReach,
                        kPatchSide + 2 * kPatchReach);
  cv::Mat correlations;
  cv::matchTemplate(in(around & cv::Rect(0, 0, in.cols, in.rows)), from(patch), correlations,
                    cv::TM_CCORR_NORMED);
  double best = 0;
  cv::minMaxLoc(correlations, nullptr, &best);
  return best >= kMatchingCorrelation;
}

enum class PairVerdict { related, unrelated, undecided };

PairVerdict compare_pair(const std::filesystem::path& first, const std::filesystem::path& second) {
  try {
    const cv::Mat one = read_detail(first), other = read_detail(second);
    const std::vector<cv::Rect> patches = detailed_patches(one);
    if (patches.size() < kFewestPatches || one.size() != other.size()) {
      return PairVerdict::undecided;
    }
    const auto found = std::count_if(patches.begin(), patches.end(), [&](const cv::Rect& patch) {
      return reappears(one, patch, other);
    });
    return 3 * found >= std::ssize(patches) ? PairVerdict::related : PairVerdict::unrelated;
  } catch (const Error&) {
    return PairVerdict::undecided;  // the reader reports unreadable images
  }
}

}  // namespace

bool are_unrelated(const std::vector<std::filesystem::path>& images) {
  if (images.size() < 2) return false;
  const std::size_t pairs = images.size() - 1, samples = std::min(pairs, kSampledPairs);
  std::size_t unrelated = 0;
  for (std::size_t sample = 0; sample < samples; ++sample) {
    const std::size_t first = sample * pairs / samples;
    const PairVerdict verdict = compare_pair(images[first], images[first + 1]);
    if (verdict == PairVerdict::related) return false;
    if (verdict == PairVerdict::unrelated) ++unrelated;
  }
  return 2 * unrelated > samples;
}

}  // namespace oasis::media
