#include "nn/cuda_kernels.h"

#include <ATen/ops/empty.h>
#include <ATen/ops/empty_like.h>
#include <c10/core/DeviceGuard.h>

#include "kernels/biased_residual.h"
#include "kernels/gated_residual.h"
#include "kernels/gelu.h"
#include "kernels/modulated_norm.h"
#include "kernels/norm_rope.h"
#include "kernels/norm_silu.h"
#include "nn/cuda/kernel_call.h"
#include "nn/recompute.h"

namespace oasis::nn {
namespace {

constexpr std::int64_t kMaxChannels = 8192;
constexpr std::int64_t kMaxPixelChannels = 768;

bool kernel_dtype(at::ScalarType dtype) {
  return dtype == at::kFloat || dtype == at::kHalf || dtype == at::kBFloat16;
}

/// `[B, N, channels]` whose rows lie at one stride.
at::Tensor evenly_spaced(const at::Tensor& x) {
  const bool even = x.stride(2) == 1 && (x.size(0) == 1 || x.stride(0) == x.size(1) * x.stride(1));
  return even ? x : x.contiguous();
}

kernels::NormRopeTensor in_place(const at::Tensor& x, const at::Tensor& weight) {
  void* rows = x.mutable_data_ptr();
  return {rows, x.stride(1), rows, x.stride(1), weight.const_data_ptr<float>()};
}

}  // namespace

bool elementwise_kernels_serve(const at::Tensor& x) {
  return on_kernel_card(x) && !is_training() && kernel_dtype(x.scalar_type()) && x.numel() > 0;
}

bool fused_kernels_serve(const at::Tensor& x) {
  return elementwise_kernels_serve(x) && x.dim() > 0 && x.size(-1) <= kMaxChannels;
}

bool backward_kernels_serve(const at::Tensor& x) {
  return on_kernel_card(x) && is_training() && kernel_dtype(x.scalar_type()) && x.dim() == 3 &&
         x.numel() > 0 && x.size(2) % 8 == 0 && x.size(2) <= kMaxChannels;
}

at::Tensor fused_layer_norm(const at::Tensor& x, const at::Tensor& scale, const at::Tensor& shift,
                            double eps, at::ScalarType dtype) {
  const c10::DeviceGuard device(x.device());
  const auto rows = x.contiguous();
  const auto gain = kernel_weights(scale);
  const auto offset = kernel_weights(shift);
  auto out = at::empty(x.sizes(), x.options().dtype(dtype));
  const auto channels = x.size(-1);
  OASIS_RECORD_KERNEL("modulated_norm", rows, out);
  kernels::modulated_norm(
      {kernel_element(x.scalar_type()), rows.const_data_ptr(), channels}, x.numel() / channels,
      static_cast<int>(channels), gain.const_data_ptr<float>(), offset.const_data_ptr<float>(),
      static_cast<float>(eps), kernel_element(dtype), out.mutable_data_ptr(), kernel_stream(x));
  return out;
}

std::pair<at::Tensor, at::Tensor> fused_norm_rope(const at::Tensor& q, const at::Tensor& k,
                                                  const at::Tensor& q_weight,
                                                  const at::Tensor& k_weight, double eps,
                                                  const at::Tensor& rotations) {
  const c10::DeviceGuard device(q.device());
  const auto queries = evenly_spaced(q);
  const auto keys = evenly_spaced(k);
  const auto gain_q = kernel_weights(q_weight);
  const auto gain_k = kernel_weights(k_weight);
  const auto turns = rotations.contiguous();
  const kernels::NormRopeTensor tensors[] = {in_place(queries, gain_q), in_place(keys, gain_k)};
  const kernels::NormRopeShape shape = norm_rope_shape(q, rotations, eps);
  OASIS_RECORD_KERNEL("norm_rope", queries, queries, keys, keys, turns);
  kernels::norm_rope(kernel_element(q.scalar_type()), tensors, 2, shape,
                     static_cast<const float*>(turns.const_data_ptr()), kernel_stream(q));
  return {queries, keys};
}

at::Tensor fused_norm_rope_copy(const at::Tensor& x, const at::Tensor& weight, double eps,
                                const at::Tensor& rotations) {
  const c10::DeviceGuard device(x.device());
  const auto rows = evenly_spaced(x), gain = kernel_weights(weight), turns = rotations.contiguous();
  auto out = at::empty(x.sizes(), x.options());
  const kernels::NormRopeTensor tensor{rows.const_data_ptr(), rows.stride(1),
                                       out.mutable_data_ptr(), x.size(2),
                                       gain.const_data_ptr<float>()};
  OASIS_RECORD_KERNEL("norm_rope", rows, out, turns);
  kernels::norm_rope(kernel_element(x.scalar_type()), &tensor, 1,
                     norm_rope_shape(x, rotations, eps),
                     static_cast<const float*>(turns.const_data_ptr()), kernel_stream(x));
  return out;
}

void fused_add_gated(const at::Tensor& x, const at::Tensor& y, const at::Tensor& gate) {
  const c10::DeviceGuard device(x.device());
  // The kernel adds 16-bit branches to a float32 stream, or like to like.
  const auto dtype = x.scalar_type() == at::kFloat ? y.scalar_type() : x.scalar_type();
  const auto branch = y.to(dtype).contiguous();
  const auto gates = kernel_weights(gate);
  const auto channels = x.size(-1);
  OASIS_RECORD_KERNEL("gated_residual", x, x, branch);
  kernels::gated_residual(kernel_element(x.scalar_type()), x.mutable_data_ptr(),
                          kernel_element(dtype), branch.const_data_ptr(),
                          gates.const_data_ptr<float>(), x.numel() / channels,
                          static_cast<int>(channels), nullptr, kernel_stream(x));
}

bool pixel_kernels_take_channels(const at::Tensor& x) {
  return on_kernel_card(x) && kernel_dtype(x.scalar_type()) && x.size(1) % 8 == 0 &&
         x.size(1) <= kMaxPixelChannels;
}

bool pixel_kernels_serve(const at::Tensor& x) {
  return x.dim() == 5 && pixel_kernels_take_channels(x) &&
         x.is_contiguous(at::MemoryFormat::ChannelsLast3d);
}

void fused_norm_silu(const at::Tensor& x, const at::Tensor& bias, const at::Tensor& gain,
                     const at::Tensor& out) {
  const c10::DeviceGuard device(x.device());
  OASIS_RECORD_KERNEL("norm_silu", x, out);
  kernels::norm_silu(kernel_element(x.scalar_type()), x.const_data_ptr(),
                     bias.defined() ? bias.const_data_ptr() : nullptr, gain.const_data_ptr(),
                     x.numel() / x.size(1), static_cast<int>(x.size(1)), out.mutable_data_ptr(),
                     kernel_stream(x));
}

at::Tensor fused_norm_silu_backward(const at::Tensor& gradient, const at::Tensor& x,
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

void fused_add_biased(const at::Tensor& x, const at::Tensor& bias, const at::Tensor& y) {
  const c10::DeviceGuard device(x.device());
  OASIS_RECORD_KERNEL("biased_residual", x, x, y);
  kernels::biased_residual(kernel_element(x.scalar_type()), x.mutable_data_ptr(),
                           bias.const_data_ptr(), y.const_data_ptr(), x.numel() / x.size(1),
                           static_cast<int>(x.size(1)), kernel_stream(x));
}

void fused_gelu_tanh(const at::Tensor& x) {
  const c10::DeviceGuard device(x.device());
  void* values = x.mutable_data_ptr();
  OASIS_RECORD_KERNEL("gelu", x, x);
  kernels::gelu_tanh(kernel_element(x.scalar_type()), values, values, x.numel(), kernel_stream(x));
}

}  // namespace oasis::nn
