#include "nn/attention/mask/tiled_attention.h"

#include <torch/csrc/autograd/custom_function.h>

#include <memory>

#include "kernels/masked_attention.h"
#include "nn/custom_kernels.h"
#include "oasis/core/error.h"

namespace oasis::nn {
namespace {

struct TileMaskHolder : torch::CustomClassHolder {
  std::shared_ptr<const TileMask> by_query, by_key;
};

/// For a call that `has_tile_kernels` has allowed.
template <class Result>
Result result_of_kernel(const std::optional<Result>& result) {
  if (!result) throw Error("masked attention: its CUDA kernel is not available");
  return *result;
}

class TiledAttentionFunction : public torch::autograd::Function<TiledAttentionFunction> {
 public:
  static at::Tensor forward(torch::autograd::AutogradContext* context, const at::Tensor& q,
                            const at::Tensor& k, const at::Tensor& v,
                            const c10::intrusive_ptr<TileMaskHolder>& masks) {
    const auto result = result_of_kernel(try_masked_forward(q, k, v, *masks->by_query));
    context->save_for_backward({q, k, v, result.out, result.lse});
    context->saved_data["masks"] = c10::IValue::make_capsule(masks);
    return result.out;
  }

  static torch::autograd::variable_list backward(torch::autograd::AutogradContext* context,
                                                 const torch::autograd::variable_list& grads) {
    if (at::GradMode::is_enabled()) {
      throw Error("masked attention has no second derivative: call backward without create_graph");
    }
    const auto masks = c10::static_intrusive_pointer_cast<TileMaskHolder>(
        context->saved_data["masks"].toCapsule());
    const auto saved = context->get_saved_variables();
    const auto gradients = result_of_kernel(try_masked_backward(grads[0], saved[0], saved[1],
                                                                saved[2], {saved[3], saved[4]},
                                                                *masks->by_query, *masks->by_key));
    return {gradients.dq, gradients.dk, gradients.dv, at::Tensor()};
  }
};

}  // namespace

bool has_tile_kernels(c10::Device device, at::ScalarType dtype, std::int64_t head_dim) {
  return (dtype == at::kBFloat16 || dtype == at::kHalf) && head_dim == kernels::kMaskedHeadDim &&
         kernel_enabled(CudaKernel::masked_attention, device);
}

std::optional<at::Tensor> TiledAttention::attend(const AttentionPattern& pattern,
                                                 const at::Tensor& q, const at::Tensor& k,
                                                 const at::Tensor& v, const TokenGrid& grid) {
  if (!has_tile_kernels(q.device(), q.scalar_type(), q.size(3))) return std::nullopt;
  const auto masks = c10::make_intrusive<TileMaskHolder>();
  masks->by_query = by_query_.get(pattern, grid, q.device());
  if (!masks->by_query->fits()) return std::nullopt;
  const bool recorded =
      at::GradMode::is_enabled() && (q.requires_grad() || k.requires_grad() || v.requires_grad());
  if (!recorded) return result_of_kernel(try_masked_forward(q, k, v, *masks->by_query)).out;
  masks->by_key = by_key_.get(pattern, grid, q.device());
  if (!masks->by_key->fits()) return std::nullopt;
  return TiledAttentionFunction::apply(q, k, v, masks);
}

}  // namespace oasis::nn
