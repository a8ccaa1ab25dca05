#include "degrade/frames.h"

#include <algorithm>
#include <cmath>
#include <opencv2/imgproc.hpp>

#include "media/image/image_bytes.h"

namespace oasis::degrade {

cv::Mat quantise(const cv::Mat& frame) {
  cv::Mat rounded;
  frame.convertTo(rounded, CV_8U);
  return rounded;
}

cv::Mat to_float(const cv::Mat& frame) {
  if (frame.depth() == CV_32F) return frame;
  cv::Mat values;
  frame.convertTo(values, CV_32F);
  return values;
}

cv::Size scaled_size(cv::Size size, double scale, bool even) {
  const auto scaled = [&](int side) {
    const int step = even ? 2 : 1;
    return std::max(2, step * static_cast<int>(std::floor(side * scale / step)));
  };
  return {scaled(size.width), scaled(size.height)};
}

cv::Mat resize(const cv::Mat& frame, cv::Size size, Interpolation interpolation) {
  if (frame.size() == size) return frame;
  cv::Mat result;
  cv::resize(frame, result, size, 0, 0,
             interpolation == Interpolation::linear ? cv::INTER_LINEAR
             : interpolation == Interpolation::area ? cv::INTER_AREA
                                                    : cv::INTER_CUBIC);
  return result;
}

cv::Mat jpeg_roundtrip(const cv::Mat& frame, int quality, bool as_bgr) {
  cv::Mat picture = quantise(frame);
  if (!as_bgr) cv::cvtColor(picture, picture, cv::COLOR_RGB2BGR);
  cv::Mat decoded = media::decode_jpeg(media::jpeg_bytes(picture, quality));
  if (!as_bgr) cv::cvtColor(decoded, decoded, cv::COLOR_BGR2RGB);
  return decoded;
}

cv::Mat sharpen(const cv::Mat& frame, const UnsharpMask& mask) {
  const cv::Mat picture = to_float(frame);
  const cv::Mat gaussian = cv::getGaussianKernel(mask.ksize, mask.sigma, CV_64F);
  const auto smooth = [&](const cv::Mat& values) {
    cv::Mat result;
    cv::sepFilter2D(values, result, CV_32F, gaussian, gaussian, {-1, -1}, 0,
                    cv::BORDER_REFLECT_101 | cv::BORDER_ISOLATED);
    return result;
  };
  const cv::Mat detail = picture - smooth(picture);
  cv::Mat edges;
  cv::threshold(cv::abs(detail), edges, mask.threshold, 1, cv::THRESH_BINARY);
  cv::Mat sharp = picture + mask.weight * detail;
  sharp = cv::min(cv::max(sharp, 0), 255);
  const cv::Mat share = smooth(edges);
  return picture + share.mul(sharp - picture);
}

}  // namespace oasis::degrade
