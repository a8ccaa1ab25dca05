#include "nn/conv/frozen_conv_relu.h"

#include <ATen/ATen.h>
#include <torch/csrc/autograd/custom_function.h>

#include <array>
#include <cstdint>
#include <mutex>
#include <utility>

#include "nn/conv/video_conv.h"
#include "nn/conv/video_conv_filters.h"

namespace oasis::nn {

struct FrozenConvRelu::Weights : torch::CustomClassHolder {
  Weights(at::Tensor of_weight, at::Tensor of_bias)
      : weight(std::move(of_weight)), bias(std::move(of_bias)) {}

  /// Returns the transformed filters, which are computed on first use and after the weight changes.
  std::shared_ptr<const VideoConvFilters> filters(bool transposed) {
    const std::lock_guard lock(mutex);
    // Inference tensors have no version counter, so their filters are recomputed on every call.
    if (weight.is_inference() || std::exchange(version, weight._version()) != weight._version()) {
      cached = {};
    }
    auto& kept = cached[transposed ? 1 : 0];
    if (!kept) {
      const std::vector<VideoConvPlan::Sum> one_tap = {{{.index = 0, .factor = 1}}};
      kept = std::make_shared<VideoConvFilters>(weight.unsqueeze(2), one_tap, transposed);
    }
    return kept;
  }

  at::Tensor weight, bias;
  std::mutex mutex;
  std::int64_t version = 0;
  std::array<std::shared_ptr<const VideoConvFilters>, 2> cached;
};

struct FrozenConvRelu::Function : torch::autograd::Function<Function> {
  static at::Tensor forward(torch::autograd::AutogradContext* ctx, const at::Tensor& images,
                            const FrozenConvRelu* layer) {
    Weights& weights = *layer->weights_;
    at::Tensor out = image_conv(images, *weights.filters(false), weights.bias, /*relu=*/true);
    ctx->saved_data["weights"] = c10::IValue::make_capsule(layer->weights_);
    ctx->save_for_backward({out});
    return out;
  }

  static torch::autograd::variable_list backward(torch::autograd::AutogradContext* ctx,
                                                 const torch::autograd::variable_list& gradients) {
    const auto weights =
        c10::static_intrusive_pointer_cast<Weights>(ctx->saved_data["weights"].toCapsule());
    const at::Tensor active =
        at::threshold_backward(gradients[0], ctx->get_saved_variables()[0], 0);
    if (at::GradMode::is_enabled()) {  // a second derivative needs a differentiable operator
      return {at::conv_transpose2d(active, weights->weight, {}, 1, 1), {}};
    }
    const at::Tensor no_bias = at::zeros({weights->weight.size(1)}, at::kFloat);
    return {image_conv(active, *weights->filters(true), no_bias, /*relu=*/false), {}};
  }
};

FrozenConvRelu::FrozenConvRelu(at::Tensor weight, at::Tensor bias)
    : weights_(c10::make_intrusive<Weights>(std::move(weight), std::move(bias))) {}

FrozenConvRelu::FrozenConvRelu(FrozenConvRelu&&) noexcept = default;
FrozenConvRelu::~FrozenConvRelu() = default;

at::Tensor FrozenConvRelu::operator()(const at::Tensor& images) const {
  const at::Tensor &weight = weights_->weight, &bias = weights_->bias;
  if (supports_video_conv(images) && supports_video_conv(weight) && !weight.requires_grad() &&
      !bias.requires_grad()) {
    return Function::apply(images, this);
  }
  return at::conv2d(images, weight, bias, 1, 1).relu_();
}

}  // namespace oasis::nn
