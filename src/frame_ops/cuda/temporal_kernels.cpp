#include "frame_ops/cuda/temporal_kernels.h"

#include <ATen/ops/empty.h>
#include <c10/core/DeviceGuard.h>

#include "frame_ops/temporal/frame_arrays.h"
#include "kernels/optical_flow.h"
#include "kernels/stabiliser.h"
#include "nn/cuda/kernel_device.h"
#include "oasis/core/error.h"

namespace oasis::frame_ops {

bool flow_kernels_take(const at::Tensor& here) {
  return here.scalar_type() == at::kFloat && here.dim() == 4 && here.size(1) == 1 &&
         here.size(0) <= kernels::kMostFlowPairs && here.size(2) >= kernels::kLeastFlowSide &&
         here.size(3) >= kernels::kLeastFlowSide;
}

at::Tensor fused_inverse_search(const at::Tensor& here, const at::Tensor& there, int reduction) {
  if (!flow_kernels_take(here) || there.sizes() != here.sizes() ||
      there.device() != here.device()) {
    throw Error("optical flow: both images must be float32 [N, 1, H, W] of one size and device");
  }
  const c10::DeviceGuard device(here.device());
  const at::Tensor from = here.contiguous(), to = there.contiguous();
  at::Tensor flow = at::empty({here.size(0), 2, here.size(2), here.size(3)}, here.options());
  kernels::FlowProblem problem;
  problem.reduction = reduction;
  problem.pairs = static_cast<int>(here.size(0));
  problem.height = static_cast<int>(here.size(2));
  problem.width = static_cast<int>(here.size(3));
  const at::Tensor workspace =
      at::empty({kernels::optical_flow_workspace(problem)}, here.options());
  problem.here = from.const_data_ptr<float>();
  problem.there = to.const_data_ptr<float>();
  problem.flow = flow.mutable_data_ptr<float>();
  problem.workspace = workspace.mutable_data_ptr<float>();
  kernels::optical_flow(problem, nn::kernel_stream(here));
  return flow;
}

at::Tensor fused_luma_pair(const at::Tensor& first, const at::Tensor& second, std::int64_t height,
                           std::int64_t width) {
  const c10::DeviceGuard device(first.device());
  const at::Tensor a = first.contiguous(), b = second.contiguous();
  at::Tensor luma = at::empty({2, 1, height, width}, first.options());
  kernels::luma_pair(planes_of(a), planes_of(b), luma.mutable_data_ptr<float>(),
                     static_cast<int>(height), static_cast<int>(width), nn::kernel_stream(first));
  return luma;
}

StabiliserHistory fused_stabilise(const StabiliserHistory& history, const at::Tensor& source,
                                  const at::Tensor& upscaled, const at::Tensor& motion) {
  const c10::DeviceGuard device(source.device());
  const FrameArrays arrays(history, source, upscaled, motion);
  kernels::stabilise(arrays.frame(), nn::kernel_stream(source));
  return arrays.result();
}

}  // namespace oasis::frame_ops
