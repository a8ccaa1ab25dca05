#include "nn/cuda/check_row_gradients.h"

#include <ATen/ATen.h>

#include <array>
#include <cstdint>

#include "nn/cuda/row_gradients.h"
#include "nn/self_check/references.h"

namespace oasis::nn::self_check {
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

}  // namespace oasis::nn::self_check
