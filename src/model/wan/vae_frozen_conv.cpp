#include <ATen/ATen.h>
#include <torch/csrc/autograd/custom_function.h>

#include <cstdint>
#include <optional>
#include <tuple>
#include <vector>

#include "model/wan/vae_layers.h"

namespace oasis::model {
namespace {

at::Tensor unit_stride_conv(const at::Tensor& x, const at::Tensor& weight,
                            const std::optional<at::Tensor>& bias, at::IntArrayRef padding) {
  const std::vector<std::int64_t> ones(padding.size(), 1), zeros(padding.size(), 0);
  return at::convolution(x, weight, bias, ones, padding, ones, /*transposed=*/false, zeros, 1);
}

class FrozenConv : public torch::autograd::Function<FrozenConv> {
 public:
  static at::Tensor forward(torch::autograd::AutogradContext* ctx, const at::Tensor& x,
                            const at::Tensor& weight, const std::optional<at::Tensor>& bias,
                            const std::vector<std::int64_t>& padding) {
    ctx->saved_data["sizes"] = x.sizes().vec();
    ctx->saved_data["layout"] = x.suggest_memory_format();
    ctx->saved_data["padding"] = padding;
    ctx->save_for_backward({weight});
    return unit_stride_conv(x, weight, bias, padding);
  }

  static torch::autograd::variable_list backward(torch::autograd::AutogradContext* ctx,
                                                 const torch::autograd::variable_list& gradients) {
    const std::vector<std::int64_t> padding = ctx->saved_data["padding"].toIntVector();
    const std::vector<std::int64_t> ones(padding.size(), 1), zeros(padding.size(), 0);
    // The input's gradient depends on its shape and layout only.
    const at::Tensor like_input =
        at::empty(ctx->saved_data["sizes"].toIntVector(), gradients[0].options(),
                  ctx->saved_data["layout"].toMemoryFormat());
    const auto found = at::convolution_backward(
        gradients[0], like_input, ctx->get_saved_variables().front(), std::nullopt, ones, padding,
        ones, /*transposed=*/false, zeros, 1, {true, false, false});
    return {std::get<0>(found), {}, {}, {}};
  }
};

}  // namespace

at::Tensor frozen_conv(const at::Tensor& x, const at::Tensor& weight, const at::Tensor& bias,
                       at::IntArrayRef padding) {
  const bool learns = weight.requires_grad() || (bias.defined() && bias.requires_grad());
  if (learns || !at::GradMode::is_enabled() || !x.requires_grad()) {
    return unit_stride_conv(x, weight, bias, padding);
  }
  return FrozenConv::apply(x, weight, bias.defined() ? std::optional(bias) : std::nullopt,
                           padding.vec());
}

}  // namespace oasis::model
