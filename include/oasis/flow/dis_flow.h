#pragma once

#include "oasis/flow/flow_estimator.h"

namespace oasis::flow {

/// Optical flow by dense inverse search (Kroeger et al., ECCV 2016) on luma; needs no weights. On
/// the CPU it uses OpenCV's medium preset. On other devices, and in builds without OpenCV, it uses
/// tensor operations, whose flows differ slightly. Throws `oasis::Error` if a side of the frames is
/// below 12 pixels.
class DisFlow : public FlowEstimator {
 public:
  ClipFlows estimate(const at::Tensor& clip) override;
};

}  // namespace oasis::flow
