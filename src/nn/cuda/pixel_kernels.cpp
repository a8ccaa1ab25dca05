// The wrappers and checks of the Wan VAE's kernels that treat each pixel by itself.
#include <ATen/ATen.h>
#include <c10/core/DeviceGuard.h>

#include <cstdint>

#include "kernels/biased_residual.h"
#include "kernels/norm_silu.h"
#include "nn/cuda/kernel_call.h"
#include "nn/cuda/trial.h"
#include "nn/custom_kernels.h"
#include "nn/self_check/references.h"

namespace oasis::nn {
namespace {

constexpr std::int64_t kMaxPixelChannels = 768;

bool pixel_kernels_take_channels(const at::Tensor& x) {
  return on_kernel_card(x) && kernel_dtype(x.scalar_type()) && x.size(1) % 8 == 0 &&
         x.size(1) <= kMaxPixelChannels;
}

bool pixel_kernels_serve(const at::Tensor& x) {
  return x.dim() == 5 && pixel_kernels_take_channels(x) &&
         x.is_contiguous(at::MemoryFormat::ChannelsLast3d);
}

}  // namespace

bool pixel_kernel_enabled(CudaKernel kernel, const at::Tensor& x) {
  return pixel_kernels_take_channels(x) && kernel_enabled(kernel, x.device());
}

bool try_norm_silu(const at::Tensor& x, const at::Tensor& bias, const at::Tensor& gain,
                   const at::Tensor& out) {
  if (!pixel_kernels_serve(x) || !kernel_enabled(CudaKernel::norm_silu, x.device())) return false;
  const c10::DeviceGuard device(x.device());
  OASIS_RECORD_KERNEL("norm_silu", x, out);
  kernels::norm_silu(kernel_element(x.scalar_type()), x.const_data_ptr(),
                     bias.defined() ? bias.const_data_ptr() : nullptr, gain.const_data_ptr(),
                     x.numel() / x.size(1), static_cast<int>(x.size(1)), out.mutable_data_ptr(),
                     kernel_stream(x));
  return true;
}

at::Tensor norm_silu_backward(const at::Tensor& gradient, const at::Tensor& x,
                              const at::Tensor& gain) {
  const c10::DeviceGuard device(x.device());
  const at::Tensor dy = gradient.contiguous(at::MemoryFormat::ChannelsLast3d);
  const at::Tensor in = x.contiguous(at::MemoryFormat::ChannelsLast3d);
  at::Tensor dx = at::empty_like(in, at::MemoryFormat::ChannelsLast3d);
  OASIS_RECORD_KERNEL("norm_silu_backward", dy, in, dx);
  kernels::norm_silu_backward(kernel_element(x.scalar_type()), dy.const_data_ptr(),
                              in.const_data_ptr(), gain.const_data_ptr(), x.numel() / x.size(1),
                              static_cast<int>(x.size(1)), dx.mutable_data_ptr(), kernel_stream(x));
  return dx;
}

bool try_add_biased(const at::Tensor& x, const at::Tensor& bias, const at::Tensor& y) {
  if (!pixel_kernels_serve(x) || !pixel_kernels_serve(y) ||
      !kernel_enabled(CudaKernel::biased_residual, x.device())) {
    return false;
  }
  const c10::DeviceGuard device(x.device());
  OASIS_RECORD_KERNEL("biased_residual", x, x, y);
  kernels::biased_residual(kernel_element(x.scalar_type()), x.mutable_data_ptr(),
                           bias.const_data_ptr(), y.const_data_ptr(), x.numel() / x.size(1),
                           static_cast<int>(x.size(1)), kernel_stream(x));
  return true;
}

namespace self_check {
namespace {

constexpr std::int64_t kPixelChannels = 96;

/// Views `[B, T, H, W, C]` as `[B, C, T, H, W]` in channels_last_3d.
at::Tensor as_video(const at::Tensor& x) { return x.permute({0, 4, 1, 2, 3}); }

}  // namespace

void check_norm_silu(Trial& trial) {
  for (const bool with_bias : {false, true}) {
    const Operand x = trial.random({1, 2, 3, 7, kPixelChannels});
    const Operand bias = trial.random({kPixelChannels}), gain = trial.random({kPixelChannels});
    const at::Tensor out = at::empty_like(x.on_device);
    try_norm_silu(as_video(x.on_device), with_bias ? bias.on_device : at::Tensor(), gain.on_device,
                  as_video(out));
    trial.expect("output", out,
                 reference_norm_silu(with_bias ? x.exact + bias.exact : x.exact, gain.exact));
  }
  const Operand x = trial.random({2, 1, 3, 7, kPixelChannels}), dy = trial.random(x.exact.sizes());
  const Operand gain = trial.random({kPixelChannels});
  const at::Tensor normed = x.exact * x.exact.square().mean(-1, true).rsqrt() * gain.exact;
  const at::Tensor dx =
      reference_rms_norm_gradient(at::silu_backward(dy.exact, normed) * gain.exact, x.exact, 0);
  trial.expect("dx",
               norm_silu_backward(as_video(dy.on_device), as_video(x.on_device), gain.on_device),
               as_video(dx));
}

void check_biased_residual(Trial& trial) {
  const Operand x = trial.random({1, 2, 3, 7, kPixelChannels});
  const Operand y = trial.random(x.exact.sizes());
  const Operand bias = trial.random({kPixelChannels});
  try_add_biased(as_video(x.on_device), bias.on_device, as_video(y.on_device));
  trial.expect("output", x.on_device, x.exact + bias.exact + y.exact);
}

}  // namespace self_check
}  // namespace oasis::nn
