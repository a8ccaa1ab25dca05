#include <opencv2/core.hpp>

#include "eval/metric.h"

namespace oasis::eval {
namespace {

// The mean of each channel, in code values.
cv::Vec3d mean_colour(const at::Tensor& frame) {
  const at::Tensor planes = frame.contiguous();
  const bool bytes = planes.scalar_type() == at::kByte;
  const cv::Mat channels(3, static_cast<int>(planes.numel() / 3), bytes ? CV_8U : CV_32F,
                         planes.data_ptr());
  cv::Vec3d mean;
  for (int c = 0; c < 3; ++c) mean[c] = cv::mean(channels.row(c))[0] * (bytes ? 1 : 255);
  return mean;
}

/// How far the mean colour wanders over the clip: per channel the difference of the output's and
/// the reference's mean (without a reference the output's mean) is fitted by a straight line over
/// the frames; the score is the length of that line's change from the first to the last frame, in
/// code values. The curve is each frame's distance from the first one.
class DriftMeter : public Meter {
 public:
  void add(const FramePair& pair, ClipResult& result) override {
    cv::Vec3d mean = mean_colour(pair.output);
    if (pair.reference.defined()) mean = mean - mean_colour(pair.reference);
    means_.push_back(mean);
    result.per_frame["colour_drift"].push_back(cv::norm(mean - means_.front()));
  }

  void finish(ClipResult& result) override {
    const auto last = static_cast<double>(means_.size() - 1);
    cv::Vec3d covariance;
    double variance = 0;
    for (std::size_t t = 0; t < means_.size(); ++t) {
      const double time = static_cast<double>(t) - last / 2;
      covariance += time * (means_[t] - means_.front());
      variance += time * time;
    }
    result.scores["colour_drift"] = variance > 0 ? cv::norm(covariance) * last / variance : 0.0;
  }

 private:
  std::vector<cv::Vec3d> means_;
};

}  // namespace

Metric colour_drift_metric(const std::string& name, const Protocol&) {
  Metric metric;
  metric.columns = {{name, "Colour drift", "/255",
                     "change of the mean colour over the whole clip by its straight line, against "
                     "the reference's where there is one; code values",
                     false, 3}};
  metric.make = [](std::int64_t) { return std::make_unique<DriftMeter>(); };
  return metric;
}

}  // namespace oasis::eval
