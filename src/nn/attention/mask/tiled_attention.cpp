#include "nn/attention/mask/tiled_attention.h"

#include <fmt/format.h>
#include <torch/csrc/autograd/custom_function.h>

#include <memory>

#include "kernels/masked_attention.h"
#include "nn/custom_kernels.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::nn {
namespace {

/// Smaller grids get no warning about a dense mask: padding makes most masks dense there, and
/// attention takes little time anyway.
constexpr std::int64_t kFewestTokensToWarn = 1024;

struct TileMaskHolder : torch::CustomClassHolder {
  std::shared_ptr<const TileMask> by_query, by_key;
};

/// Unwraps the result of a kernel call that `has_tile_kernels` has already allowed.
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
  return (dtype == at::kBFloat16 || dtype == at::kHalf) && kernels::is_masked_head_dim(head_dim) &&
         kernel_enabled(CudaKernel::masked_attention, device);
}

std::nullopt_t TiledAttention::decline(const AttentionPattern& pattern, const std::string& reason) {
  std::call_once(declined_, [&] {
    log::warn(
        "attention pattern '{}' cannot use the fused kernel, and may be slower than global "
        "attention: {}",
        pattern_name(pattern.name()), reason);
  });
  return std::nullopt;
}

std::optional<at::Tensor> TiledAttention::attend(const AttentionPattern& pattern,
                                                 const at::Tensor& q, const at::Tensor& k,
                                                 const at::Tensor& v, const TokenGrid& grid) {
  if (!q.is_cuda()) return std::nullopt;
  if (!kernel_enabled(CudaKernel::masked_attention, q.device())) {
    return decline(pattern, "it is switched off, or this build or GPU lacks it");
  }
  if (!has_tile_kernels(q.device(), q.scalar_type(), q.size(3))) {
    return decline(pattern, "it needs bf16 or fp16, and heads of 32, 64 or 128 channels");
  }
  const auto too_irregular = [&] {
    return decline(pattern,
                   fmt::format("its tables for a {}x{}x{} grid exceed {} MiB; use smaller tiles or "
                               "a more regular mask",
                               grid.frames, grid.rows, grid.cols, kMaskCacheBytes / 2 >> 20));
  };
  const auto masks = c10::make_intrusive<TileMaskHolder>();
  masks->by_query = by_query_.get(pattern, grid, q.device());
  if (!masks->by_query->fits()) return too_irregular();
  if (grid.count() >= kFewestTokensToWarn &&
      masks->by_query->computed_pairs() >= grid.count() * grid.count()) {
    std::call_once(found_dense_, [&] {
      log::warn(
          "attention pattern '{}' computes no fewer pairs than global attention on a {}x{}x{} "
          "grid; a mask saves time only where neighbouring queries skip the same keys",
          pattern_name(pattern.name()), grid.frames, grid.rows, grid.cols);
    });
  }
  const bool recorded =
      at::GradMode::is_enabled() && (q.requires_grad() || k.requires_grad() || v.requires_grad());
  if (!recorded) return result_of_kernel(try_masked_forward(q, k, v, *masks->by_query)).out;
  masks->by_key = by_key_.get(pattern, grid, q.device());
  if (!masks->by_key->fits()) return too_irregular();
  return TiledAttentionFunction::apply(q, k, v, masks);
}

}  // namespace oasis::nn
