#include <ATen/ATen.h>
#include <torch/csrc/autograd/custom_function.h>

#include <algorithm>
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
    // The input's gradient needs only the input's shape and layout, so its values were not saved.
    const at::Tensor like_input =
        at::empty(ctx->saved_data["sizes"].toIntVector(), gradients[0].options(),
                  ctx->saved_data["layout"].toMemoryFormat());
    const auto found = at::convolution_backward(
        gradients[0], like_input, ctx->get_saved_variables().front(), std::nullopt, ones, padding,
        ones, /*transposed=*/false, zeros, 1, {true, false, false});
    return {std::get<0>(found), {}, {}, {}};
  }
};

/// The autograd function of `nn::video_conv` with frozen weights. `tensors` holds the parts of
/// `input`, followed by the residual if there is one.
class FrozenVideoConv : public torch::autograd::Function<FrozenVideoConv> {
 public:
  static at::Tensor forward(torch::autograd::AutogradContext* ctx, at::TensorList tensors,
                            const nn::VideoFrames* input, const at::Tensor& weight,
                            const at::Tensor& bias) {
    const bool has_residual = tensors.size() > input->parts.size();
    const nn::VideoFramesLayout layout = nn::layout_of(*input);
    ctx->saved_data["part_frames"] = layout.part_frames;
    ctx->saved_data["context"] = layout.context;
    ctx->saved_data["upsample"] = layout.upsample;
    ctx->saved_data["group"] = layout.group;
    ctx->saved_data["has_residual"] = has_residual;
    ctx->save_for_backward({weight});
    return nn::video_conv(*input, weight, bias, has_residual ? tensors.back() : at::Tensor());
  }

  static torch::autograd::variable_list backward(torch::autograd::AutogradContext* ctx,
                                                 const torch::autograd::variable_list& gradients) {
    auto& saved = ctx->saved_data;
    const nn::VideoFramesLayout layout{saved["part_frames"].toIntVector(), saved["context"].toInt(),
                                       saved["upsample"].toBool(), saved["group"].toInt()};
    torch::autograd::variable_list result =
        nn::video_conv_input_gradients(gradients[0], layout, ctx->get_saved_variables().front());
    if (saved["has_residual"].toBool()) result.push_back(gradients[0]);
    // Append undefined gradients for `input`, `weight` and `bias`.
    result.resize(result.size() + 3);
    return result;
  }
};

}  // namespace

at::Tensor frozen_video_conv(const nn::VideoFrames& input, const at::Tensor& weight,
                             const at::Tensor& bias, const at::Tensor& residual) {
  std::vector<at::Tensor> tensors = input.parts;
  if (residual.defined()) tensors.push_back(residual);
  if (!at::GradMode::is_enabled() || std::ranges::none_of(tensors, &at::Tensor::requires_grad)) {
    return nn::video_conv(input, weight, bias, residual);
  }
  return FrozenVideoConv::apply(at::TensorList(tensors), &input, weight, bias);
}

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
