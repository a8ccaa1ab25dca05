#include "nn/cuda/differentiable_rows.h"

#include <ATen/ops/addcmul.h>
#include <torch/csrc/autograd/custom_function.h>

#include "nn/cuda/row_gradients.h"
#include "nn/cuda_kernels.h"
#include "nn/second_derivative.h"

namespace oasis::nn {
namespace {

using torch::autograd::AutogradContext;
using torch::autograd::variable_list;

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

at::Tensor differentiable_layer_norm(const at::Tensor& x, const at::Tensor& scale,
                                     const at::Tensor& shift, double eps, at::ScalarType dtype) {
  return FusedLayerNorm::apply(x, scale, shift, eps, dtype);
}

at::Tensor differentiable_norm_rope(const at::Tensor& x, const at::Tensor& weight, double eps,
                                    const at::Tensor& rotations) {
  return FusedNormRope::apply(x, weight, eps, rotations);
}

at::Tensor differentiable_add_gated(const at::Tensor& x, const at::Tensor& y,
                                    const at::Tensor& gate) {
  return FusedAddGated::apply(x, y, gate);
}

}  // namespace oasis::nn
