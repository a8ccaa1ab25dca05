// The wrappers and checks of the DiT's row kernels.
#include <ATen/ATen.h>
#include <c10/core/DeviceGuard.h>
#include <torch/csrc/autograd/custom_function.h>

#include "kernels/gated_residual.h"
#include "kernels/gelu.h"
#include "kernels/modulated_norm.h"
#include "kernels/norm_rope.h"
#include "nn/cuda/kernel_call.h"
#include "nn/cuda/row_gradients.h"
#include "nn/cuda/trial.h"
#include "nn/custom_kernels.h"
#include "nn/recompute.h"
#include "nn/second_derivative.h"
#include "nn/self_check/references.h"

namespace oasis::nn {
namespace {

using torch::autograd::AutogradContext;
using torch::autograd::variable_list;

constexpr std::int64_t kMaxChannels = 8192;

/// `[B, N, channels]` whose rows lie at one stride.
at::Tensor evenly_spaced(const at::Tensor& x) {
  const bool even = x.stride(2) == 1 && (x.size(0) == 1 || x.stride(0) == x.size(1) * x.stride(1));
  return even ? x : x.contiguous();
}

kernels::NormRopeTensor in_place(const at::Tensor& x, const at::Tensor& weight) {
  void* rows = x.mutable_data_ptr();
  return {rows, x.stride(1), rows, x.stride(1), weight.const_data_ptr<float>()};
}

/// Whether the inference kernels that treat each element by itself take `x`.
bool elementwise_kernels_serve(const at::Tensor& x) {
  return on_kernel_card(x) && !is_training() && kernel_dtype(x.scalar_type()) && x.numel() > 0;
}

/// Whether the inference kernels that work on rows take `x`.
bool fused_kernels_serve(const at::Tensor& x) {
  return elementwise_kernels_serve(x) && x.dim() > 0 && x.size(-1) <= kMaxChannels;
}

/// Whether autograd records, or will, and the kernels of row_gradients.h take `x`.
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

/// Like `fused_norm_rope`, but for one tensor, which stays as it is.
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

void fused_gelu_tanh(const at::Tensor& x) {
  const c10::DeviceGuard device(x.device());
  void* values = x.mutable_data_ptr();
  OASIS_RECORD_KERNEL("gelu", x, x);
  kernels::gelu_tanh(kernel_element(x.scalar_type()), values, values, x.numel(), kernel_stream(x));
}

struct FusedLayerNorm : torch::autograd::Function<FusedLayerNorm> {
  static at::Tensor forward(AutogradContext* ctx, const at::Tensor& x, const at::Tensor& scale,
                            const at::Tensor& shift, double eps, at::ScalarType dtype) {
    ctx->save_for_backward({x, scale});
    ctx->saved_data["eps"] = eps;
    return fused_layer_norm(x, scale, shift, eps, dtype);
  }

  static variable_list backward(AutogradContext* ctx, const variable_list& gradients) {
    refuse_second_derivative("the fused layer norm");
    const variable_list saved = ctx->get_saved_variables();
    const RowGradients found = fused_layer_norm_backward(gradients[0], saved[0], saved[1],
                                                         ctx->saved_data["eps"].toDouble());
    return {found.rows, found.weight, found.shift, {}, {}};
  }
};

struct FusedNormRope : torch::autograd::Function<FusedNormRope> {
  static at::Tensor forward(AutogradContext* ctx, const at::Tensor& x, const at::Tensor& weight,
                            double eps, const at::Tensor& rotations) {
    ctx->save_for_backward({x, weight, rotations});
    ctx->saved_data["eps"] = eps;
    return fused_norm_rope_copy(x, weight, eps, rotations);
  }

  static variable_list backward(AutogradContext* ctx, const variable_list& gradients) {
    refuse_second_derivative("the fused norm of queries and keys");
    const variable_list saved = ctx->get_saved_variables();
    const RowGradients found = fused_norm_rope_backward(
        gradients[0], saved[0], saved[1], ctx->saved_data["eps"].toDouble(), saved[2]);
    return {found.rows, found.weight, {}, {}};
  }
};

struct FusedAddGated : torch::autograd::Function<FusedAddGated> {
  static at::Tensor forward(AutogradContext* ctx, const at::Tensor& x, const at::Tensor& y,
                            const at::Tensor& gate) {
    ctx->save_for_backward({y, gate});
    return at::addcmul(x, y, gate);  // addcmul promotes y to float32 without a separate copy
  }

  static variable_list backward(AutogradContext* ctx, const variable_list& gradients) {
    refuse_second_derivative("the fused gated residual");
    const variable_list saved = ctx->get_saved_variables();
    const RowGradients found = fused_add_gated_backward(gradients[0], saved[0], saved[1]);
    return {gradients[0], found.rows, found.weight};
  }
};

}  // namespace

std::optional<at::Tensor> try_layer_norm(const at::Tensor& x, const at::Tensor& scale,
                                         const at::Tensor& shift, double eps,
                                         at::ScalarType dtype) {
  const bool trains = backward_kernels_serve(x) && x.scalar_type() == at::kFloat;
  if (!(trains || fused_kernels_serve(x)) || dtype == at::kDouble ||
      !kernel_enabled(CudaKernel::modulated_norm, x.device())) {
    return std::nullopt;
  }
  if (trains) return FusedLayerNorm::apply(x, scale, shift, eps, dtype);
  return fused_layer_norm(x, scale, shift, eps, dtype);
}

std::optional<std::pair<at::Tensor, at::Tensor>> try_norm_rope(
    const at::Tensor& q, const at::Tensor& k, const at::Tensor& q_weight,
    const at::Tensor& k_weight, double eps, const at::Tensor& rotations) {
  const bool trains = backward_kernels_serve(q) && 2 * rotations.size(-1) % 8 == 0;
  if (!(trains || fused_kernels_serve(q)) || rotations.scalar_type() != at::kComplexFloat ||
      !kernel_enabled(CudaKernel::norm_rope, q.device())) {
    return std::nullopt;
  }
  if (!trains) return fused_norm_rope(q, k, q_weight, k_weight, eps, rotations);
  return std::pair(FusedNormRope::apply(q, q_weight, eps, rotations),
                   FusedNormRope::apply(k, k_weight, eps, rotations));
}

std::optional<at::Tensor> try_add_gated(const at::Tensor& x, const at::Tensor& y,
                                        const at::Tensor& gate) {
  const bool trains = backward_kernels_serve(y) && x.scalar_type() == at::kFloat;
  if (!(trains || (fused_kernels_serve(x) && x.is_contiguous())) ||
      !kernel_enabled(CudaKernel::gated_residual, x.device())) {
    return std::nullopt;
  }
  if (trains) return FusedAddGated::apply(x, y, gate);
  fused_add_gated(x, y, gate);
  return x;
}

bool try_gelu_tanh(const at::Tensor& x) {
  if (!elementwise_kernels_serve(x) || !x.is_contiguous() ||
      !kernel_enabled(CudaKernel::gelu, x.device())) {
    return false;
  }
  fused_gelu_tanh(x);
  return true;
}

// These checks call the `fused_` functions, because the `try_` functions would take another path if
// the self-check happens to run within a training step.
namespace self_check {
namespace {

constexpr double kNormEps = 1e-6;
constexpr std::int64_t kTokens = 5;
constexpr std::int64_t kChannels = 384;

/// Returns the dtypes of the residual stream to test: the trial's dtype, and also float32 if the
/// branches have 16 bits.
std::vector<at::ScalarType> stream_dtypes(const Trial& trial) {
  if (trial.is_16_bit()) return {trial.dtype(), at::kFloat};
  return {at::kFloat};
}

}  // namespace

void check_modulated_norm(Trial& trial) {
  for (const at::ScalarType stream : stream_dtypes(trial)) {
    const Operand x = trial.random({2, kTokens, kChannels}, stream);
    const Operand scale = trial.random({kChannels}, stream);
    const Operand shift = trial.random({kChannels}, stream);
    trial.expect(
        "output",
        fused_layer_norm(x.on_device, scale.on_device, shift.on_device, kNormEps, trial.dtype()),
        at::layer_norm(x.exact, {kChannels}, scale.exact, shift.exact, kNormEps));
  }
  check_modulated_norm_backward(trial);
}

void check_norm_rope(Trial& trial) {
  constexpr std::int64_t pairs_per_head = 64;
  const Operand packed = trial.random({2, kTokens, 3, kChannels});
  const Operand q = part_of(packed, 0), k = part_of(packed, 1);
  const Operand q_weight = trial.random({kChannels}), k_weight = trial.random({kChannels});
  const at::Tensor angles = trial.random({kTokens, 1, pairs_per_head}).exact;
  const at::Tensor rotations = at::polar(at::ones_like(angles), angles).to(at::kComplexFloat);
  const auto [queries, keys] =
      fused_norm_rope(q.on_device, k.on_device, q_weight.on_device, k_weight.on_device, kNormEps,
                      trial.upload(rotations));
  trial.expect("queries", queries, reference_norm_rope(q.exact, q_weight.exact, angles, kNormEps));
  trial.expect("keys", keys, reference_norm_rope(k.exact, k_weight.exact, angles, kNormEps));
  check_norm_rope_backward(trial);
}

void check_gated_residual(Trial& trial) {
  for (const at::ScalarType stream : stream_dtypes(trial)) {
    const Operand x = trial.random({2, kTokens, kChannels}, stream);
    const Operand branch = trial.random({2, kTokens, kChannels});
    const Operand gate = trial.random({kChannels}, stream);
    fused_add_gated(x.on_device, branch.on_device, gate.on_device);
    trial.expect("output", x.on_device, at::addcmul(x.exact, branch.exact, gate.exact));
  }
  check_gated_residual_backward(trial);
}

void check_gelu(Trial& trial) {
  const Operand x = trial.random({4099});
  fused_gelu_tanh(x.on_device);
  trial.expect("output", x.on_device, at::gelu(x.exact, "tanh"));
}

}  // namespace self_check
}  // namespace oasis::nn
