// Preloaded into both runs of a CPU/GPU comparison. The CPU computes optical flow with OpenCV and a
// GPU with OASIS's own implementation, so their results differ by design. This library makes the
// CPU use OASIS's implementation too.
#include <ATen/ops/from_blob.h>

#include <opencv2/video/tracking.hpp>

#include "frame_ops/temporal/inverse_search.h"

namespace {

// These methods omit `override`, because older versions of OpenCV lack some of the settings.
#define OASIS_UNUSED_SETTING(Type, Name) \
  Type get##Name() const { return {}; }  \
  void set##Name(Type) {}

class OwnSearch final : public cv::DISOpticalFlow {
 public:
  void calc(cv::InputArray here, cv::InputArray there, cv::InputOutputArray flow) override {
    const int rows = here.rows(), columns = here.cols();
    const auto luma = [&](cv::InputArray x) {
      return at::from_blob(x.getMat().data, {1, 1, rows, columns}, at::kByte).to(at::kFloat);
    };
    const at::Tensor found =
        oasis::frame_ops::inverse_search_by_operators(luma(here), luma(there), 1 << finest_scale_);
    flow.create(rows, columns, CV_32FC2);
    at::from_blob(flow.getMat().data, {rows, columns, 2}, at::kFloat)
        .copy_(found[0].permute({1, 2, 0}));
  }
  void collectGarbage() override {}
  int getFinestScale() const override { return finest_scale_; }
  void setFinestScale(int scale) override { finest_scale_ = scale; }
  OASIS_UNUSED_SETTING(int, PatchSize)
  OASIS_UNUSED_SETTING(int, PatchStride)
  OASIS_UNUSED_SETTING(int, GradientDescentIterations)
  OASIS_UNUSED_SETTING(int, VariationalRefinementIterations)
  OASIS_UNUSED_SETTING(float, VariationalRefinementAlpha)
  OASIS_UNUSED_SETTING(float, VariationalRefinementDelta)
  OASIS_UNUSED_SETTING(float, VariationalRefinementGamma)
  OASIS_UNUSED_SETTING(bool, UseMeanNormalization)
  OASIS_UNUSED_SETTING(bool, UseSpatialPropagation)
  OASIS_UNUSED_SETTING(int, CoarsestScale)
  OASIS_UNUSED_SETTING(float, VariationalRefinementEpsilon)

 private:
  int finest_scale_ = 1;
};

}  // namespace

cv::Ptr<cv::DISOpticalFlow> cv::DISOpticalFlow::create(int) { return cv::makePtr<OwnSearch>(); }
