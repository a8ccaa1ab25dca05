#pragma once

#include <ATen/core/Tensor.h>

#include <vector>

#include "frame_ops/temporal/stabilise.h"
#include "kernels/stabiliser_math.h"

namespace oasis::frame_ops {

/// Returns a raw-pointer view of a contiguous float32 tensor `[C, h, w]`.
kernels::stabiliser::Planes planes_of(const at::Tensor& contiguous);

/// Builds a `kernels::stabiliser::Frame` from the arguments of `stabilise`, and owns the input,
/// scratch and result tensors that it points to. All are on the device of the arguments.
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
