#include "nn/layers.h"

#include <ATen/ATen.h>
#include <ATen/CPUGeneratorImpl.h>
#include <torch/nn/init.h>

#include <cmath>

#include "core/work_step.h"
#include "nn/cpu_rows.h"
#include "nn/custom_kernels.h"
#include "nn/linear.h"
#include "nn/packed_linear.h"
#include "nn/recompute.h"

namespace oasis::nn {
namespace {

at::ScalarType statistics_dtype(const at::Tensor& x) {
  return x.scalar_type() == at::kDouble ? at::kDouble : at::kFloat;
}

}  // namespace

at::Generator make_generator(std::uint64_t seed) {
  return at::make_generator<at::CPUGeneratorImpl>(seed);
}

void fill_uniform(at::Tensor& parameter, double bound, at::Generator& generator) {
  const at::NoGradGuard no_grad;
  parameter.copy_(at::empty(parameter.sizes(), at::kFloat).uniform_(-bound, bound, generator));
}

void fill_normal(at::Tensor& parameter, double deviation, at::Generator& generator) {
  const at::NoGradGuard no_grad;
  parameter.copy_(at::empty(parameter.sizes(), at::kFloat).normal_(0.0, deviation, generator));
}

void fill_xavier(at::Tensor& parameter, at::Generator& generator) {
  const auto fan_out = static_cast<double>(parameter.size(0));
  const double fan_in = static_cast<double>(parameter.numel()) / fan_out;
  fill_uniform(parameter, std::sqrt(6.0 / (fan_in + fan_out)), generator);
}

at::Tensor adapted_weight(const at::Tensor& weight, const at::Tensor& a, const at::Tensor& b,
                          double scale) {
  return at::mm(b, a).mul_(scale).add_(weight.to(a.scalar_type())).to(weight.scalar_type());
}

LinearImpl::LinearImpl(std::int64_t in, std::int64_t out, const at::TensorOptions& options)
    : weight(register_parameter("weight", at::empty({out, in}, options))),
      bias(register_parameter("bias", at::empty({out}, options))) {}

at::Tensor LinearImpl::forward(const at::Tensor& x) const {
  work_step();
  if (is_packed()) return packed_linear(x, weight, bias).to(x.scalar_type());
  const auto dtype = x.scalar_type();
  if (!has_lora() || !(is_training() || nn::is_training())) {
    return nn::linear(x, merged_weight().to(dtype), bias.to(dtype));
  }
  const auto rows = x.reshape({-1, x.size(-1)});
  const auto reduced = at::linear(rows, lora_a_.to(dtype));
  auto y = nn::linear(rows, weight.to(dtype), bias.to(dtype));
  y.addmm_(reduced, lora_b_.to(dtype).t(), /*beta=*/1, lora_scale_);
  auto sizes = x.sizes().vec();
  sizes.back() = y.size(1);
  return y.view(sizes);
}

void LinearImpl::add_lora(const at::Tensor& a, const at::Tensor& b, double scale) {
  // Gradient checkpointing gives gradients only to registered parameters.
  lora_a_ = register_parameter("lora_A", a);
  lora_b_ = register_parameter("lora_B", b);
  lora_scale_ = scale;
}

at::Tensor LinearImpl::merged_weight() const {
  if (!has_lora()) return weight;
  const at::Tensor stored = weight.to(merged_dtype.value_or(weight.scalar_type()));
  return adapted_weight(stored, lora_a_, lora_b_, lora_scale_).to(weight.scalar_type());
}

void LinearImpl::pack_weight() {
  if (can_pack_linear(weight)) replace_weight(pack_linear_weight(merged_weight()));
}

void LinearImpl::replace_weight(const at::Tensor& value) {
  weight = value;
  parameters_["weight"] = value;
}

void LinearImpl::reset_parameters(at::Generator& generator) {
  fill_xavier(weight, generator);
  torch::nn::init::zeros_(bias);
}

at::Tensor layer_norm(const at::Tensor& x, const at::Tensor& scale, const at::Tensor& shift,
                      double eps, std::optional<at::ScalarType> dtype) {
  const auto wanted = dtype.value_or(x.scalar_type());
  if (scale.dim() > 1) {  // one for each sample
    return at::addcmul(shift, at::layer_norm(x, {x.size(-1)}, {}, {}, eps), scale).to(wanted);
  }
  if (auto fused = try_layer_norm(x, scale, shift, eps, wanted)) return *fused;
  if (cpu_rows_serve(x) && x.scalar_type() == at::kFloat &&
      (wanted == at::kFloat || wanted == at::kBFloat16)) {
    return cpu_layer_norm(x, scale, shift, eps, wanted);
  }
  return at::layer_norm(x, {x.size(-1)}, scale, shift, eps).to(wanted);
}

LayerNormImpl::LayerNormImpl(std::int64_t channels, double eps, const at::TensorOptions& options)
    : weight(register_parameter("weight", at::empty({channels}, options))),
      bias(register_parameter("bias", at::empty({channels}, options))),
      eps_(eps) {}

at::Tensor LayerNormImpl::forward(const at::Tensor& x, std::optional<at::ScalarType> dtype) const {
  return layer_norm(x, weight.to(x.scalar_type()), bias.to(x.scalar_type()), eps_, dtype);
}

void LayerNormImpl::reset_parameters() {
  torch::nn::init::ones_(weight);
  torch::nn::init::zeros_(bias);
}

at::Tensor inverse_rms(const at::Tensor& x, double eps) {
  const auto dtype = statistics_dtype(x);
  if (is_training()) {
    // The derivative of a norm is undefined at zero, that of the mean square is not.
    return x.to(dtype).square().mean(-1, true).add(eps).rsqrt();
  }
  auto norm = at::linalg_vector_norm(x, 2, at::IntArrayRef{-1}, true, dtype);
  return norm.square_().div_(static_cast<double>(x.size(-1))).add_(eps).rsqrt_();
}

RmsNormImpl::RmsNormImpl(std::int64_t channels, double eps, const at::TensorOptions& options)
    : weight(register_parameter("weight", at::empty({channels}, options))), eps_(eps) {}

at::Tensor RmsNormImpl::forward(const at::Tensor& x) const {
  const auto dtype = statistics_dtype(x);
  const auto inverse = inverse_rms(x, eps_);
  auto wide = x.to(dtype);
  const auto gain = weight.to(dtype);
  if (at::GradMode::is_enabled()) return wide * inverse * gain;
  return wide.mul_(inverse).mul_(gain);
}

void RmsNormImpl::reset_parameters() { torch::nn::init::ones_(weight); }

at::Tensor gelu_tanh(at::Tensor x) {
  if (try_gelu_tanh(x)) return x;
  if (at::GradMode::is_enabled()) return at::gelu(x, "tanh");
  if (!cpu_rows_serve(x)) return at::gelu_(x, "tanh");
  cpu_gelu(x);
  return x;
}

at::Tensor add_gated(at::Tensor x, const at::Tensor& y, const at::Tensor& gate) {
  if (auto fused = gate.dim() == 1 ? try_add_gated(x, y, gate) : std::nullopt) return *fused;
  if (at::GradMode::is_enabled()) return at::addcmul(x, y.to(x.scalar_type()), gate);
  if (cpu_rows_serve(x) && x.scalar_type() == at::kFloat && cpu_rows_serve(y) && gate.dim() == 1 &&
      x.sizes() == y.sizes()) {
    cpu_add_gated(x, y, gate);
    return x;
  }
  return x.addcmul_(y.to(x.scalar_type()), gate);
}

}  // namespace oasis::nn
