#include "orientation.h"

#include <cmath>
#include <opencv2/core.hpp>
#include <utility>

namespace oasis::media {

int Orientation::clockwise_degrees() const {
  if (!transposed) return left_right && top_bottom ? 180 : 0;
  return top_bottom ? 270 : 90;
}

bool parse_display_matrix(const std::int32_t* matrix, Orientation& orientation) {
  orientation = {};
  // Display x = a x + c y, display y = b x + d y.
  const double a = matrix[0] / 65536.0, b = matrix[1] / 65536.0;
  const double c = matrix[3] / 65536.0, d = matrix[4] / 65536.0;
  const auto is = [](double value, double expected) { return std::abs(value - expected) < 0.01; };
  if (is(std::abs(a), 1) && is(std::abs(d), 1) && is(b, 0) && is(c, 0)) {
    orientation = {false, a < 0, d < 0};
  } else if (is(std::abs(b), 1) && is(std::abs(c), 1) && is(a, 0) && is(d, 0)) {
    orientation = {true, c < 0, b < 0};
  } else {
    return false;
  }
  return true;
}

void turn_upright(const Orientation& orientation, Frame& frame, Frame& scratch) {
  if (orientation.identity()) return;
  const bool transposed = orientation.transposed;
  scratch.resize(transposed ? frame.height : frame.width, transposed ? frame.width : frame.height);
  scratch.pts = frame.pts;
  scratch.duration = frame.duration;
  scratch.alpha.resize(frame.alpha.size());
  for (int channel = 0; channel < (frame.alpha.empty() ? 3 : 4); ++channel) {
    const auto plane = [&](Frame& of) { return channel < 3 ? of.plane(channel) : of.alpha.data(); };
    const cv::Mat stored(frame.height, frame.width, CV_32F, plane(frame));
    cv::Mat upright(scratch.height, scratch.width, CV_32F, plane(scratch));
    if (transposed) {
      cv::transpose(stored, upright);
    } else {
      stored.copyTo(upright);
    }
    if (orientation.left_right) cv::flip(upright, upright, 1);
    if (orientation.top_bottom) cv::flip(upright, upright, 0);
  }
  std::swap(frame, scratch);
}

}  // namespace oasis::media
