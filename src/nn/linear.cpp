#include "nn/linear.h"

#include <ATen/ops/linear.h>
#include <torch/csrc/autograd/custom_function.h>

#include <cstdint>
#include <optional>

#include "nn/conv/onednn.h"

namespace oasis::nn {
namespace {

/// Whether oneDNN should multiply. Below these sizes, its set-up costs more than it saves.
bool prefers_onednn(const at::Tensor& x, const at::Tensor& weight, const at::Tensor& bias) {
  constexpr std::int64_t least_rows = 64, least_channels = 32, least_macs = 1 << 23;
  const auto fits = [](const at::Tensor& t) { return t.is_cpu() && t.scalar_type() == at::kFloat; };
  return fits(x) && fits(weight) && (!bias.defined() || fits(bias)) && weight.dim() == 2 &&
         x.dim() >= 2 && x.size(-1) == weight.size(1) && weight.size(0) >= least_channels &&
         weight.size(1) >= least_channels && x.numel() >= least_rows * weight.size(1) &&
         x.numel() * weight.size(0) >= least_macs && onednn::outruns_blas();
}

/// `onednn::linear` with gradients, which are differentiable too.
class OnednnLinear : public torch::autograd::Function<OnednnLinear> {
 public:
  static at::Tensor forward(torch::autograd::AutogradContext* context, const at::Tensor& rows,
                            const at::Tensor& weight, const std::optional<at::Tensor>& bias) {
    context->save_for_backward({weight.requires_grad() ? rows : at::Tensor(),
                                rows.requires_grad() ? weight : at::Tensor()});
    context->saved_data["trains_bias"] = bias && bias->requires_grad();
    return onednn::linear(rows, weight, bias);
  }

  static torch::autograd::variable_list backward(torch::autograd::AutogradContext* context,
                                                 const torch::autograd::variable_list& gradients) {
    const auto saved = context->get_saved_variables();
    const at::Tensor& gradient = gradients[0];
    torch::autograd::variable_list result(3);
    if (context->needs_input_grad(0)) result[0] = nn::linear(gradient, saved[1].t());
    if (context->needs_input_grad(1)) result[1] = nn::linear(gradient.t(), saved[0].t());
    if (context->saved_data["trains_bias"].toBool()) result[2] = gradient.sum(0);
    return result;
  }
};

}  // namespace

at::Tensor linear(const at::Tensor& x, const at::Tensor& weight, const at::Tensor& bias) {
  const bool by_onednn = prefers_onednn(x, weight, bias);
  if (!by_onednn && (!x.is_cuda() || x.dim() <= 2)) return at::linear(x, weight, bias);
  const at::Tensor rows = x.flatten(0, -2);
  const at::Tensor y =
      by_onednn
          ? OnednnLinear::apply(rows, weight, bias.defined() ? std::optional(bias) : std::nullopt)
          : at::linear(rows, weight, bias);
  return x.dim() == 2 ? y : y.unflatten(0, x.sizes().slice(0, x.dim() - 1));
}

}  // namespace oasis::nn
