#include "nn/cuda/winograd_kernels.h"

#include <ATen/ops/conv2d.h>
#include <ATen/ops/empty.h>
#include <ATen/ops/empty_like.h>
#include <c10/core/DeviceGuard.h>

#include <algorithm>

#include "core/work_step.h"
#include "kernels/temporal_winograd.h"
#include "nn/cuda/kernel_call.h"

namespace oasis::nn {
namespace {

kernels::WinogradPlanes plane_pointers(const TemporalPlanes& planes) {
  const at::Tensor& first = planes.front();
  kernels::WinogradPlanes result{
      {}, first.size(2) * first.size(3), static_cast<int>(first.size(1))};
  std::ranges::transform(planes, result.plane,
                         [](const at::Tensor& plane) { return plane.mutable_data_ptr(); });
  return result;
}

/// Replaces each plane by its 2-D convolution, which frees the input planes one by one.
void convolve_planes(TemporalPlanes& planes, const Fp16WinogradLayer& layer) {
  work_step();
  const std::int64_t one_pixel[] = {1, 1};
  const at::IntArrayRef ones(one_pixel);
  for (std::size_t i = 0; i < planes.size(); ++i) {
    planes[i] = at::conv2d(planes[i], layer.filters[i], {}, /*stride=*/ones, /*padding=*/ones)
                    .contiguous(at::MemoryFormat::ChannelsLast);
  }
}

}  // namespace

TemporalPlanes fused_winograd_input(const at::Tensor& x, const at::Tensor& gain,
                                    const at::Tensor& context) {
  const c10::DeviceGuard device(x.device());
  TemporalPlanes planes;
  for (at::Tensor& plane : planes) {
    plane = at::empty({1, x.size(1), x.size(3), x.size(4)}, x.options().dtype(at::kHalf),
                      at::MemoryFormat::ChannelsLast);
  }
  OASIS_RECORD_KERNEL("winograd_input", x, context, context, at::TensorList(planes));
  kernels::winograd_input(kernel_element(x.scalar_type()), x.const_data_ptr(),
                          gain.const_data_ptr(), context.mutable_data_ptr(), plane_pointers(planes),
                          kernel_stream(x));
  return planes;
}

void fused_winograd_between(const TemporalPlanes& products, const Fp16WinogradLayer& from,
                            const at::Tensor& gain, const at::Tensor& context) {
  const c10::DeviceGuard device(context.device());
  OASIS_RECORD_KERNEL("winograd_between", context, context, at::TensorList(products),
                      at::TensorList(products));
  kernels::winograd_between(kernel_element(context.scalar_type()), plane_pointers(products),
                            from.output_scale, from.bias.const_data_ptr(), gain.const_data_ptr(),
                            context.mutable_data_ptr(), kernel_stream(context));
}

void fused_winograd_output(const TemporalPlanes& products, const Fp16WinogradLayer& from,
                           const at::Tensor& residual, const at::Tensor& out) {
  const c10::DeviceGuard device(out.device());
  OASIS_RECORD_KERNEL("winograd_output", residual, out, at::TensorList(products));
  kernels::winograd_output(kernel_element(out.scalar_type()), plane_pointers(products),
                           from.output_scale, from.bias.const_data_ptr(), residual.const_data_ptr(),
                           out.mutable_data_ptr(), kernel_stream(out));
}

at::Tensor fused_winograd_block(const at::Tensor& x, const at::Tensor& residual,
                                const std::array<Fp16WinogradLayer, 2>& layers,
                                const std::array<at::Tensor, 2>& contexts) {
  constexpr std::int64_t frames = Fp16WinogradLayer::kFrames;
  const at::Tensor in = x.contiguous(at::MemoryFormat::ChannelsLast3d);
  const at::Tensor added = residual.contiguous(at::MemoryFormat::ChannelsLast3d);
  at::Tensor out;
  for (std::int64_t clip = 0; clip < x.size(0); ++clip) {
    for (std::int64_t first = 0; first < x.size(2); first += frames) {
      const auto group = [&](const at::Tensor& all) {
        return all.narrow(0, clip, 1).narrow(2, first, frames);
      };
      TemporalPlanes planes =
          fused_winograd_input(group(in), layers[0].gain, contexts[0].narrow(0, clip, 1));
      convolve_planes(planes, layers[0]);
      fused_winograd_between(planes, layers[0], layers[1].gain, contexts[1].narrow(0, clip, 1));
      convolve_planes(planes, layers[1]);
      // Allocating the output this late keeps the peak memory for a single group of frames within
      // that of the direct convolution.
      if (!out.defined()) out = at::empty_like(added, at::MemoryFormat::ChannelsLast3d);
      fused_winograd_output(planes, layers[1], group(added), group(out));
    }
  }
  return out;
}

}  // namespace oasis::nn
