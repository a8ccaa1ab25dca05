#include "nn/cuda/row_gradients.h"

#include <ATen/ops/empty.h>
#include <c10/core/DeviceGuard.h>

#include <cstdint>

#include "kernels/row_gradients.h"
#include "nn/cuda/kernel_call.h"

namespace oasis::nn {
namespace {

std::int64_t row_count(const at::Tensor& x) { return x.numel() / x.size(-1); }

at::Tensor empty_gradient_parts(const at::Tensor& x) {
  return at::empty({kernels::gradient_parts(row_count(x)), x.size(-1)},
                   x.options().dtype(at::kFloat));
}

}  // namespace

RowGradients fused_layer_norm_backward(const at::Tensor& gradient, const at::Tensor& x,
                                       const at::Tensor& scale, double eps) {
  const c10::DeviceGuard device(x.device());
  const at::Tensor dy = with_aligned_rows(gradient), in = with_aligned_rows(x);
  const at::Tensor gain = with_aligned_rows(kernel_weights(scale));
  const at::Tensor dx = at::empty(x.sizes(), x.options());
  const at::Tensor gain_parts = empty_gradient_parts(x), shift_parts = empty_gradient_parts(x);
  OASIS_RECORD_KERNEL("modulated_norm_backward", dy, in, dx, gain_parts, shift_parts);
  kernels::modulated_norm_backward(
      kernel_element(dy.scalar_type()), dy.const_data_ptr(), in.const_data_ptr<float>(),
      gain.const_data_ptr<float>(), row_count(x), static_cast<int>(x.size(-1)),
      static_cast<float>(eps), dx.mutable_data_ptr<float>(), gain_parts.mutable_data_ptr<float>(),
      shift_parts.mutable_data_ptr<float>(), kernel_stream(x));
  return {dx, gain_parts.sum(0), shift_parts.sum(0)};
}

RowGradients fused_norm_rope_backward(const at::Tensor& gradient, const at::Tensor& x,
                                      const at::Tensor& weight, double eps,
                                      const at::Tensor& rotations) {
  const c10::DeviceGuard device(x.device());
  const at::Tensor dy = with_aligned_rows(gradient), in = with_aligned_rows(x);
  const at::Tensor gain = with_aligned_rows(kernel_weights(weight));
  const at::Tensor turns = with_aligned_rows(rotations);
  const at::Tensor dx = at::empty(x.sizes(), x.options()), parts = empty_gradient_parts(x);
  OASIS_RECORD_KERNEL("norm_rope_backward", dy, in, dx, turns, parts);
  kernels::norm_rope_backward(
      kernel_element(x.scalar_type()), dy.const_data_ptr(), in.const_data_ptr(),
      gain.const_data_ptr<float>(), norm_rope_shape(x, rotations, eps),
      static_cast<const float*>(turns.const_data_ptr()), dx.mutable_data_ptr(),
      parts.mutable_data_ptr<float>(), kernel_stream(x));
  return {dx, parts.sum(0), {}};
}

RowGradients fused_add_gated_backward(const at::Tensor& gradient, const at::Tensor& y,
                                      const at::Tensor& gate) {
  const c10::DeviceGuard device(y.device());
  const at::Tensor d_sum = with_aligned_rows(gradient), branch = with_aligned_rows(y);
  const at::Tensor gates = with_aligned_rows(kernel_weights(gate));
  const at::Tensor dy = at::empty(y.sizes(), y.options()), parts = empty_gradient_parts(y);
  OASIS_RECORD_KERNEL("gated_residual_backward", d_sum, branch, dy, parts);
  kernels::gated_residual_backward(
      d_sum.const_data_ptr<float>(), kernel_element(y.scalar_type()), branch.const_data_ptr(),
      gates.const_data_ptr<float>(), row_count(y), static_cast<int>(y.size(-1)),
      dy.mutable_data_ptr(), parts.mutable_data_ptr<float>(), kernel_stream(y));
  return {dy, parts.sum(0), {}};
}

}  // namespace oasis::nn
