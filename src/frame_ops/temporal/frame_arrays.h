#pragma once

#include <ATen/core/Tensor.h>

#include <vector>

#include "frame_ops/temporal/stabilise.h"
#include "kernels/stabiliser_math.h"

namespace oasis::frame_ops {

/// Of a contiguous float32 tensor `[C, h, w]`.
kernels::stabiliser::Planes planes_of(const at::Tensor& contiguous);

/// Owns the arrays of a `kernels::stabiliser::Frame` for the arguments of `stabilise`, on their
/// device.
class FrameArrays {
 public:
  FrameArrays(const StabiliserHistory& history, const at::Tensor& source,
              const at::Tensor& upscaled, const at::Tensor& motion);

  const kernels::stabiliser::Frame& frame() const { return frame_; }
  const StabiliserHistory& result() const { return result_; }

 private:
  std::vector<at::Tensor> held_;
  StabiliserHistory result_;
  kernels::stabiliser::Frame frame_;
};

}  // namespace oasis::frame_ops
