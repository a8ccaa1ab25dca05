#include <ATen/ATen.h>
#include <c10/core/DeviceGuard.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "core/work_step.h"
#include "kernels/temporal_winograd.h"
#include "nn/cuda/kernel_call.h"
#include "nn/cuda/trial.h"
#include "nn/custom_kernels.h"
#include "nn/self_check/references.h"

namespace oasis::nn {
namespace {

/// The six planes of the Winograd transform, each `[1, C, H, W]` in fp16 and channels_last.
using TemporalPlanes = std::array<at::Tensor, 6>;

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

/// `x` is `[1, C, 4, H, W]` and `context` is `[1, C, 2, H, W]`, in channels_last_3d and 16 bits.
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

/// Turns the convolved planes of the layer `from` into the next layer's input planes, in place.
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

}  // namespace

at::Tensor winograd_block(const at::Tensor& x, const at::Tensor& residual,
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

namespace self_check {
namespace {

/// Multiplies the row-major `matrix` by `x` `[frames, H, W, C]` along the frame dimension.
at::Tensor mixed_frames(const std::vector<double>& matrix, const at::Tensor& x) {
  return at::tensordot(at::tensor(matrix, at::kDouble).view({-1, x.size(0)}), x, {1}, {0});
}

at::Tensor reference_planes(const at::Tensor& context, const at::Tensor& activated) {
  return mixed_frames({4, 0,  -5, 0,  1, 0,  //
                       0, -4, -4, 1,  1, 0,  //
                       0, 4,  -4, -1, 1, 0,  //
                       0, -2, -1, 2,  1, 0,  //
                       0, 2,  -1, -2, 1, 0,  //
                       0, 4,  0,  -5, 0, 1},
                      at::cat({context, activated}));
}

at::Tensor reference_frames(const at::Tensor& products) {
  return mixed_frames({1, 1, 1,  1, 1,  0,  //
                       0, 1, -1, 2, -2, 0,  //
                       0, 1, 1,  4, 4,  0,  //
                       0, 1, -1, 8, -8, 1},
                      products);
}

/// Views `[T, H, W, C]` as `[1, C, T, H, W]`.
at::Tensor as_one_clip(const Operand& x) { return x.on_device.movedim(3, 0).unsqueeze(0); }

}  // namespace

void check_temporal_winograd(Trial& trial) {
  if (!trial.is_16_bit()) return;
  // With 11 chunks of 8 channels, a block has 17 pixels and five idle threads.
  constexpr std::int64_t channels = 88;
  const auto frames = [&](std::int64_t count, at::ScalarType dtype) {
    return trial.random({count, 3, 13, channels}, dtype);
  };
  const Operand gain = trial.random({channels}), bias = trial.random({channels});
  const auto expect_planes = [&](const std::string& kernel, const TemporalPlanes& planes,
                                 const Operand& context, const at::Tensor& input) {
    const at::Tensor activated = reference_norm_silu(input, gain.exact);
    trial.expect("planes " + kernel, at::cat(planes).movedim(1, 3),
                 reference_planes(context.exact, activated));
    trial.expect("context " + kernel, context.on_device, activated.narrow(0, 2, 2));
  };
  const Operand x = frames(4, trial.dtype()), first_context = frames(2, trial.dtype());
  expect_planes("of the input",
                fused_winograd_input(as_one_clip(x), gain.on_device, as_one_clip(first_context)),
                first_context, x.exact);

  const Operand products = frames(6, at::kHalf), out = frames(4, trial.dtype());
  TemporalPlanes planes;
  std::ranges::copy(products.on_device.movedim(3, 1).split(1), planes.begin());
  const Fp16WinogradLayer layer{{}, {}, 0.25, bias.on_device};
  const at::Tensor convolved = 0.25 * reference_frames(products.exact) + bias.exact;
  fused_winograd_output(planes, layer, as_one_clip(x), as_one_clip(out));
  trial.expect("output", out.on_device, convolved + x.exact);

  const Operand second_context = frames(2, trial.dtype());
  fused_winograd_between(planes, layer, gain.on_device, as_one_clip(second_context));
  expect_planes("between convolutions", planes, second_context, convolved);
}

}  // namespace self_check
}  // namespace oasis::nn
