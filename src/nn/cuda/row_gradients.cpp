#include "nn/cuda/row_gradients.h"

#include <ATen/ATen.h>
#include <c10/core/DeviceGuard.h>

#include <array>
#include <cstdint>

#include "kernels/row_gradients.h"
#include "nn/cuda/kernel_call.h"
#include "nn/self_check/references.h"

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

namespace self_check {
namespace {

constexpr double kGradientEps = 1e-6;
/// The 10 rows fill one thread block and part of another, and 384 channels leave the second warp
/// half idle.
constexpr std::array<std::int64_t, 3> kGradientRows = {2, 5, 384};

at::Tensor sum_over_rows(const at::Tensor& x) { return x.flatten(0, 1).sum(0); }

at::Tensor unit_rms(const at::Tensor& x) {
  return x * (x.square().mean(-1, true) + kGradientEps).rsqrt();
}

}  // namespace

void check_modulated_norm_backward(Trial& trial) {
  const Operand x = trial.random(kGradientRows, at::kFloat), dy = trial.random(kGradientRows);
  const Operand scale = trial.random({kGradientRows[2]}, at::kFloat);
  const RowGradients found =
      fused_layer_norm_backward(dy.on_device, x.on_device, scale.on_device, kGradientEps);
  const at::Tensor centred = x.exact - x.exact.mean(-1, true);
  const at::Tensor d_centred =
      reference_rms_norm_gradient(dy.exact * scale.exact, centred, kGradientEps);
  trial.expect("dx", found.rows, d_centred - d_centred.mean(-1, true));
  trial.expect("gradient of the scale", found.weight, sum_over_rows(dy.exact * unit_rms(centred)));
  trial.expect("gradient of the shift", found.shift, sum_over_rows(dy.exact));
}

void check_norm_rope_backward(Trial& trial) {
  constexpr std::int64_t pairs_per_head = 64;
  const Operand x = trial.random(kGradientRows), dy = trial.random(kGradientRows);
  const Operand weight = trial.random({kGradientRows[2]});
  const at::Tensor angles = trial.random({kGradientRows[1], 1, pairs_per_head}).exact;
  const at::Tensor rotations = at::polar(at::ones_like(angles), angles);
  const RowGradients found =
      fused_norm_rope_backward(dy.on_device, x.on_device, weight.on_device, kGradientEps,
                               trial.upload(rotations.to(at::kComplexFloat)));
  const at::Tensor pairs = at::view_as_complex(dy.exact.unflatten(-1, {-1, pairs_per_head, 2}));
  const at::Tensor turned_back = at::view_as_real(pairs / rotations).flatten(2);
  trial.expect("dx", found.rows,
               reference_rms_norm_gradient(turned_back * weight.exact, x.exact, kGradientEps));
  trial.expect("gradient of the weight", found.weight,
               sum_over_rows(turned_back * unit_rms(x.exact)));
}

void check_gated_residual_backward(Trial& trial) {
  const Operand d_sum = trial.random(kGradientRows, at::kFloat), y = trial.random(kGradientRows);
  const Operand gate = trial.random({kGradientRows[2]}, at::kFloat);
  const RowGradients found = fused_add_gated_backward(d_sum.on_device, y.on_device, gate.on_device);
  trial.expect("gradient of the branch", found.rows, d_sum.exact * gate.exact);
  trial.expect("gradient of the gate", found.weight, sum_over_rows(d_sum.exact * y.exact));
}

}  // namespace self_check
}  // namespace oasis::nn
