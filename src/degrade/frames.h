#pragma once

#include <opencv2/core/mat.hpp>
#include <vector>

namespace oasis::degrade {

/// The pictures of a clip in order of display, `[height, width, 3]`, R, G, B. Between operators
/// CV_32FC3 on the scale 0..255, not clamped; where it says so CV_8UC3.
using Frames = std::vector<cv::Mat>;

/// CV_8UC3: rounded half to even, then clamped to 0..255.
cv::Mat quantise(const cv::Mat& frame);

/// CV_32FC3 on the scale 0..255 of either kind of frame; a float frame is returned as it is.
cv::Mat to_float(const cv::Mat& frame);

/// OpenCV's interpolations, separable, with aligned pixel areas, as in `cv::resize`.
/// Only `area` averages when it shrinks; `cubic` has a = -0.75.
enum class Interpolation { linear, area, cubic };

/// The size that a picture of `size` takes at `scale`: rounded down to even numbers if `even`,
/// else to whole ones; never below 2.
cv::Size scaled_size(cv::Size size, double scale, bool even);

/// The frame in another size (`cv::Size` is width, height); the same size returns it unchanged.
cv::Mat resize(const cv::Mat& frame, cv::Size size, Interpolation interpolation);

/// Rounds, encodes (baseline, 4:2:0, `quality` 1 to 100) and decodes a frame: CV_8UC3. With
/// `as_bgr` the codec takes R for B and B for R, as in the references, which hand RGB to OpenCV.
cv::Mat jpeg_roundtrip(const cv::Mat& frame, int quality, bool as_bgr);

/// Unsharp masking of the ground truth, as in RealBasicVSR.
struct UnsharpMask {
  bool enabled = false;
  int ksize = 51;         ///< taps of the Gaussian, odd
  double sigma = 0;       ///< pixels; 0: OpenCV's rule, 8.0 for 51 taps
  double weight = 0.5;    ///< of the detail that is added
  double threshold = 10;  ///< of the detail, on the scale 0..255, from where it counts
};

/// The sharpened frame, CV_32FC3 on the scale 0..255, whatever `enabled` says.
cv::Mat sharpen(const cv::Mat& frame, const UnsharpMask& mask);

}  // namespace oasis::degrade
