#pragma once

#include "oasis/flow/flow_estimator.h"

namespace oasis::flow {

/// Dense inverse search (Kroeger et al., ECCV 2016) on the luma of the frames; needs no weights. On
/// the CPU by OpenCV, medium preset; elsewhere, and in builds without OpenCV, by tensor
/// operations, whose flows differ a little. Throws `oasis::Error` for frames below 12 pixels a
/// side.
class DisFlow : public FlowEstimator {
 public:
  ClipFlows estimate(const at::Tensor& clip) override;
};

}  // namespace oasis::flow
