#include "nn/recompute.h"

#include <ATen/ATen.h>
#include <ATen/core/grad_mode.h>
#include <c10/util/ScopeExit.h>
#include <torch/csrc/autograd/autograd.h>
#include <torch/csrc/autograd/custom_function.h>

#include <algorithm>
#include <utility>

#include "nn/second_derivative.h"

namespace oasis::nn {
namespace {

using torch::autograd::variable_list;

thread_local bool first_of_two_runs = false;

struct PartHolder : torch::CustomClassHolder {
  explicit PartHolder(BranchedPart given) : part(std::move(given)) {}
  BranchedPart part;
};

/// The inputs, then the parameters.
class Recomputed : public torch::autograd::Function<Recomputed> {
 public:
  static variable_list forward(torch::autograd::AutogradContext* ctx,
                               const c10::intrusive_ptr<PartHolder>& holder, std::int64_t inputs,
                               at::TensorList tensors) {
    ctx->saved_data["part"] = c10::IValue::make_capsule(holder);
    ctx->saved_data["inputs"] = inputs;
    ctx->set_materialize_grads(false);
    ctx->save_for_backward(tensors.vec());
    const bool before = std::exchange(first_of_two_runs, true);
    const auto restore = c10::make_scope_exit([before] { first_of_two_runs = before; });
    return holder->part({tensors.begin(), tensors.begin() + inputs});
  }

  static variable_list backward(torch::autograd::AutogradContext* ctx,
                                const variable_list& gradients) {
    refuse_second_derivative("a layer with gradient checkpointing");
    const auto holder =
        c10::static_intrusive_pointer_cast<PartHolder>(ctx->saved_data["part"].toCapsule());
    const auto inputs = static_cast<std::size_t>(ctx->saved_data["inputs"].toInt());
    variable_list tensors = ctx->get_saved_variables();
    const at::AutoGradMode with_gradients(true);
    for (std::size_t i = 0; i < inputs; ++i) {
      tensors[i] = tensors[i].detach().set_requires_grad(tensors[i].requires_grad());
    }
    variable_list outputs =
        holder->part({tensors.begin(), tensors.begin() + static_cast<std::ptrdiff_t>(inputs)});
    variable_list used, incoming;
    for (std::size_t i = 0; i < outputs.size(); ++i) {
      if (!gradients[i].defined() || !outputs[i].requires_grad()) continue;
      used.push_back(outputs[i]);
      incoming.push_back(gradients[i]);
    }
    outputs.clear();
    variable_list result(2 + tensors.size());
    if (used.empty()) return result;
    variable_list wanted;
    for (const at::Tensor& tensor : tensors) {
      if (tensor.requires_grad()) wanted.push_back(tensor);
    }
    const variable_list found =
        torch::autograd::grad(used, wanted, incoming, /*retain_graph=*/std::nullopt,
                              /*create_graph=*/false, /*allow_unused=*/true);
    std::size_t next = 0;
    for (std::size_t i = 0; i < tensors.size(); ++i) {
      if (tensors[i].requires_grad()) result[2 + i] = found[next++];
    }
    return result;
  }
};

}  // namespace

bool is_training() { return at::GradMode::is_enabled() || first_of_two_runs; }

at::Tensor recompute(const NetworkPart& part, const std::vector<at::Tensor>& inputs,
                     const std::vector<at::Tensor>& parameters) {
  const auto branched = [part](const variable_list& in) { return variable_list{part(in)}; };
  return recompute_all(branched, inputs, parameters).front();
}

std::vector<at::Tensor> recompute_all(const BranchedPart& part,
                                      const std::vector<at::Tensor>& inputs,
                                      const std::vector<at::Tensor>& parameters) {
  std::vector<at::Tensor> tensors = inputs;
  tensors.insert(tensors.end(), parameters.begin(), parameters.end());
  const bool differentiable =
      at::GradMode::is_enabled() && std::any_of(tensors.begin(), tensors.end(), [](const auto& t) {
        return t.defined() && t.requires_grad();
      });
  if (!differentiable) return part(inputs);
  return Recomputed::apply(c10::make_intrusive<PartHolder>(part),
                           static_cast<std::int64_t>(inputs.size()), at::TensorList(tensors));
}

}  // namespace oasis::nn
