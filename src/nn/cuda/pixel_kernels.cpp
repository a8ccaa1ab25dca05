// The wrappers and checks of the Wan VAE's kernels that treat each pixel by itself.
#include <ATen/ATen.h>
#include <c10/core/DeviceGuard.h>

#include <cstdint>

#include "kernels/biased_interleave.h"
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

at::Tensor biased_interleave(const at::Tensor& phases, const at::Tensor& bias) {
  const c10::DeviceGuard device(phases.device());
  const bool along_time = phases.dim() == 5;
  const at::Tensor in = phases.movedim(1, -1).contiguous();
  const std::int64_t margin = along_time ? 0 : 1, channels = in.size(-1) / (along_time ? 2 : 4);
  const std::int64_t rows = in.size(-3) - margin, cols = in.size(-2) - margin;
  const std::int64_t frames = along_time ? in.size(0) * in.size(1) : in.size(0);
  const at::Tensor out =
      along_time ? at::empty({in.size(0), 2 * in.size(1), rows, cols, channels}, in.options())
                 : at::empty({frames, 2 * rows, 2 * cols, channels}, in.options());
  OASIS_RECORD_KERNEL("biased_interleave", in, out);
  kernels::biased_interleave(kernel_element(in.scalar_type()), in.const_data_ptr(),
                             bias.const_data_ptr(),
                             {along_time, frames, rows, cols, static_cast<int>(channels)},
                             out.mutable_data_ptr(), kernel_stream(in));
  return out.movedim(-1, 1);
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

void check_biased_interleave(Trial& trial) {
  constexpr std::int64_t rows = 3, cols = 7;
  const Operand clips = trial.random({2, 2, rows, cols, 2 * kPixelChannels});
  const Operand time_bias = trial.random({2 * kPixelChannels});
  trial.expect("frames", biased_interleave(as_video(clips.on_device), time_bias.on_device),
               as_video(at::stack((clips.exact + time_bias.exact).chunk(2, -1), 2).flatten(1, 2)));

  const Operand frames = trial.random({2, rows + 1, cols + 1, 4 * kPixelChannels});
  const Operand bias = trial.random({4 * kPixelChannels});
  const auto phases = (frames.exact + bias.exact).movedim(3, 1).chunk(4, 1);
  const auto phase = [&](std::int64_t a, std::int64_t b) {
    return phases[static_cast<std::size_t>(2 * a + b)].narrow(2, a, rows).narrow(3, b, cols);
  };
  const at::Tensor aligned = at::stack({phase(0, 0), phase(0, 1), phase(1, 0), phase(1, 1)}, 2);
  trial.expect("pixels", biased_interleave(frames.on_device.movedim(3, 1), bias.on_device),
               at::pixel_shuffle(aligned.flatten(1, 2), 2));
}

}  // namespace self_check
}  // namespace oasis::nn
