// The Wan VAE's fused norm and SiLU for GPU training: one forward and one backward kernel.
#include <ATen/ATen.h>
#include <torch/csrc/autograd/custom_function.h>

#include <cstdint>
#include <optional>

#include "model/wan/vae_layers.h"
#include "nn/custom_kernels.h"
#include "nn/second_derivative.h"

namespace oasis::model {
namespace {

/// Applies the norm and SiLU, and returns the padded input of a causal convolution and a copy of
/// its last frames, which are the context of the next chunk. Both come from one autograd node, so
/// their gradients are summed without a zero-filled tensor of all frames.
class PaddedNormSilu : public torch::autograd::Function<PaddedNormSilu> {
 public:
  static torch::autograd::variable_list forward(torch::autograd::AutogradContext* ctx,
                                                const at::Tensor& x, const at::Tensor& gamma,
                                                const std::optional<at::Tensor>& slot,
                                                std::int64_t before, std::int64_t kept) {
    ctx->set_materialize_grads(false);
    ctx->save_for_backward({x, gamma});
    ctx->saved_data["before"] = before;
    ctx->saved_data["known"] = slot ? slot->size(2) : std::int64_t{0};
    const at::Tensor padded = norm_silu_behind(slot.value_or(at::Tensor()), before, x, {}, gamma);
    return {padded, kept_frames(padded, kept)};
  }

  static torch::autograd::variable_list backward(torch::autograd::AutogradContext* ctx,
                                                 const torch::autograd::variable_list& gradients) {
    nn::refuse_second_derivative("the VAE's fused norm");
    const auto saved = ctx->get_saved_variables();
    const at::Tensor& x = saved[0];
    const std::int64_t before = ctx->saved_data["before"].toInt(), frames = x.size(2);
    const std::int64_t known = ctx->saved_data["known"].toInt();
    const at::Tensor all =
        gradients[0].defined()
            ? gradients[0]
            : at::zeros({x.size(0), x.size(1), before + frames, x.size(3), x.size(4)}, x.options());
    // Adding in place is safe: the convolution passed this gradient to no other node.
    if (gradients[1].defined()) all.slice(2, -gradients[1].size(2)).add_(gradients[1]);
    // Copy the context's gradient, since a view would keep the gradient of all frames alive.
    const at::Tensor of_slot =
        known > 0 ? kept_frames(all.narrow(2, 0, before), known) : at::Tensor();
    return {
        nn::norm_silu_backward(all.narrow(2, before, frames), x, saved[1]), {}, of_slot, {}, {}};
  }
};

}  // namespace

bool NormSilu::has_fused_gradient(const at::Tensor& x) const {
  return !without_gradients(x) && !gamma_.requires_grad() &&
         nn::pixel_kernel_enabled(nn::CudaKernel::norm_silu, x);
}

at::Tensor NormSilu::forward_fused(at::Tensor& slot, std::int64_t before, std::int64_t kept,
                                   const at::Tensor& x) const {
  const auto results = PaddedNormSilu::apply(
      x, gamma_, slot.defined() ? std::optional(slot) : std::nullopt, before, kept);
  slot = results[1];
  return results[0];
}

}  // namespace oasis::model
