// oasis::attention, with its derivative, autocast rule and shape function.
#include <ATen/ATen.h>
#include <ATen/TensorSubclassLikeUtils.h>
#include <ATen/autocast_mode.h>
#include <torch/csrc/autograd/autograd.h>
#include <torch/csrc/autograd/custom_function.h>
#include <torch/library.h>

#include <string>
#include <tuple>
#include <vector>

#include "arguments.h"
#include "call_scope.h"
#include "nn/attention/routed_attention.h"

namespace oasis::python {
namespace {

using at::Tensor;
using Grid = c10::SymIntArrayRef;
using Patterns = c10::ArrayRef<std::string>;
using Gradients = std::tuple<Tensor, Tensor, Tensor>;

void check_like_queries(const char* name, const Tensor& x, const Tensor& q) {
  TORCH_CHECK_VALUE(x.sym_sizes() == q.sym_sizes(), name, " must have the shape of q, ",
                    q.sym_sizes(), ", but has ", x.sym_sizes());
  TORCH_CHECK_TYPE(x.scalar_type() == q.scalar_type(), name, " must have the dtype of q, ",
                   q.scalar_type(), ", but has ", x.scalar_type());
  TORCH_CHECK_VALUE(x.device() == q.device(), name, " must be on the device of q, ", q.device(),
                    ", but is on ", x.device());
}

void check_operands(const Tensor& q, const Tensor& k, const Tensor& v, Grid grid,
                    Patterns patterns) {
  TORCH_CHECK_VALUE(q.dim() == 4 && q.sym_numel() > 0,
                    "q must have the shape [batch, tokens, heads, dim] and not be empty, but has ",
                    q.sym_sizes());
  const at::ScalarType dtype = q.scalar_type();
  TORCH_CHECK_TYPE(dtype == at::kFloat || dtype == at::kBFloat16 || dtype == at::kHalf ||
                       (dtype == at::kDouble && !q.is_cuda()),
                   "q must be float32, bfloat16, float16 or, on the CPU, float64, not ", dtype);
  check_like_queries("k", k, q);
  check_like_queries("v", v, q);
  const c10::SymInt tokens = q.sym_size(1);
  const auto is_extent = [&](const c10::SymInt& size) { return size > 0 && size <= tokens; };
  TORCH_CHECK_VALUE(grid.size() == 3 && std::ranges::all_of(grid, is_extent) &&
                        grid[0] * grid[1] * grid[2] == tokens,
                    "grid must be (frames, rows, columns) with the ", tokens,
                    " tokens of q, but is ", grid);
  const auto count = static_cast<std::int64_t>(patterns.size());
  TORCH_CHECK_VALUE(count == 1 || q.sym_size(2) == count, "patterns must be one pattern or one for",
                    " each of the ", q.sym_size(2), " heads, but has ", count);
}

/// Converts a pattern name, a definition `NAME=EXPRESSION` or a bare expression to the form that
/// `nn::find_pattern` accepts, and validates it.
std::string pattern_entry(const std::string& text) {
  const std::size_t end = text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_");
  const bool named = end == std::string::npos || text[end] == ':' ||
                     (text[end] == '=' && text.compare(end, 2, "==") != 0);
  std::string entry = named ? text : "expression=" + text;
  read_argument("patterns", [&] { nn::find_pattern(entry); });
  return entry;
}

/// Computes the attention. If autograd is enabled, each pattern records its own backward pass.
Tensor attend(const Tensor& q, const Tensor& k, const Tensor& v, Grid grid, Patterns patterns) {
  check_operands(q, k, v, grid, patterns);
  check_device("q", q.device());
  const CallScope scope;
  std::vector<std::string> entries;
  for (const std::string& text : patterns) entries.push_back(pattern_entry(text));
  entries.resize(q.size(2), std::string(entries.front()));
  const auto dense = [](const Tensor& x) {
    return (x.stride(3) == 1 ? x : x.contiguous()).resolve_neg();
  };
  const TokenGrid tokens{grid[0].expect_int(), grid[1].expect_int(), grid[2].expect_int()};
  return nn::routed_attention(dense(q), dense(k), dense(v), tokens, entries, {}).contiguous();
}

/// Returns the number of (query, key) pairs that one head with this pattern computes.
double count_pairs(c10::IntArrayRef grid, const std::string& pattern) {
  return nn::find_pattern(pattern_entry(pattern)).pairs({grid.at(0), grid.at(1), grid.at(2)});
}

/// The backward pass for traced graphs. They cannot keep the tensors that each pattern saves, so
/// this repeats the forward pass.
Gradients attend_backward(const Tensor& grad, const Tensor& q, const Tensor& k, const Tensor& v,
                          Grid grid, Patterns patterns) {
  check_like_queries("grad", grad, q);
  // Compiled code and dispatch modes call operators with autograd switched off.
  const auto keys = c10::impl::tls_local_dispatch_key_set();
  const c10::impl::ForceDispatchKeyGuard autograd(
      keys.included_.add(c10::DispatchKey::ADInplaceOrView),
      keys.excluded_ - c10::autograd_dispatch_keyset_with_ADInplaceOrView);
  const at::AutoGradMode record(true);
  const std::vector<Tensor> leaves = {q.detach().requires_grad_(), k.detach().requires_grad_(),
                                      v.detach().requires_grad_()};
  const Tensor out = attend(leaves[0], leaves[1], leaves[2], grid, patterns);
  const auto found = torch::autograd::grad({out}, leaves, {grad.detach()});
  return {found[0].contiguous(), found[1].contiguous(), found[2].contiguous()};
}

Tensor attend_meta(const Tensor& q, const Tensor& k, const Tensor& v, Grid grid,
                   Patterns patterns) {
  check_operands(q, k, v, grid, patterns);
  return at::empty_symint(q.sym_sizes(), q.options());
}

Gradients attend_backward_meta(const Tensor& /*grad*/, const Tensor& q, const Tensor& k,
                               const Tensor& v, Grid grid, Patterns patterns) {
  const auto like_q = [&] { return attend_meta(q, k, v, grid, patterns); };
  return {like_q(), like_q(), like_q()};
}

template <class Signature>
auto find_operator(const char* name) {
  return c10::Dispatcher::singleton().findSchemaOrThrow(name, "").typed<Signature>();
}

Tensor dispatch_attention(const Tensor& q, const Tensor& k, const Tensor& v, Grid grid,
                          Patterns patterns) {
  static const auto op = find_operator<decltype(attend)>("oasis::attention");
  return op.call(q, k, v, grid, patterns);
}

/// Runs the forward and the backward pass as one operator each, so that they can be traced with
/// fake tensors.
class TracedAttention : public torch::autograd::Function<TracedAttention> {
 public:
  static Tensor forward(torch::autograd::AutogradContext* context, const Tensor& q, const Tensor& k,
                        const Tensor& v, Grid grid, const std::vector<std::string>& patterns) {
    context->save_for_backward({q, k, v});
    context->saved_data["grid"] = grid;
    context->saved_data["patterns"] = patterns;
    const at::AutoDispatchBelowADInplaceOrView below_autograd;
    return dispatch_attention(q, k, v, grid, patterns);
  }

  static torch::autograd::variable_list backward(torch::autograd::AutogradContext* context,
                                                 const torch::autograd::variable_list& grads) {
    static const auto op = find_operator<decltype(attend_backward)>("oasis::attention_backward");
    const auto saved = context->get_saved_variables();
    const auto [dq, dk, dv] = op.call(
        grads[0], saved[0], saved[1], saved[2], context->saved_data["grid"].toSymIntVector(),
        context->saved_data["patterns"].to<std::vector<std::string>>());
    return {dq, dk, dv, Tensor(), Tensor()};
  }
};

Tensor attend_autograd(const Tensor& q, const Tensor& k, const Tensor& v, Grid grid,
                       Patterns patterns) {
  if (!at::areAnyTensorSubclassLike({q, k, v})) return attend(q, k, v, grid, patterns);
  return TracedAttention::apply(q, k, v, grid, patterns.vec());
}

/// Casts the inputs to autocast's lower precision, as `scaled_dot_product_attention` does.
template <c10::DeviceType kDevice>
Tensor attend_autocast(const Tensor& q, const Tensor& k, const Tensor& v, Grid grid,
                       Patterns patterns) {
  const c10::impl::ExcludeDispatchKeyGuard no_autocast(c10::autocast_dispatch_keyset);
  const auto cast = [](const Tensor& x) {
    return at::autocast::cached_cast(at::autocast::get_autocast_dtype(kDevice), x, kDevice);
  };
  return dispatch_attention(cast(q), cast(k), cast(v), grid, patterns);
}

}  // namespace

TORCH_LIBRARY_FRAGMENT(oasis, library) {
  using c10::DispatchKey;
  using torch::dispatch;
  // Patterns cache tables between calls, and torch.compile's CUDA graphs reject such tensors.
  library.def("attention(Tensor q, Tensor k, Tensor v, SymInt[] grid, str[] patterns) -> Tensor",
              {at::Tag::pt2_compliant_tag, at::Tag::cudagraph_unsafe});
  library.impl("attention", dispatch(DispatchKey::CompositeExplicitAutograd, &attend));
  library.impl("attention", dispatch(DispatchKey::Meta, &attend_meta));
  library.impl("attention", dispatch(DispatchKey::Autograd, &attend_autograd));
  library.impl("attention", dispatch(DispatchKey::AutocastCPU, &attend_autocast<c10::kCPU>));
  library.impl("attention", dispatch(DispatchKey::AutocastCUDA, &attend_autocast<c10::kCUDA>));

  library.def(
      "attention_backward(Tensor grad, Tensor q, Tensor k, Tensor v, SymInt[] grid, "
      "str[] patterns) -> (Tensor, Tensor, Tensor)",
      {at::Tag::pt2_compliant_tag, at::Tag::cudagraph_unsafe});
  library.impl("attention_backward",
               dispatch(DispatchKey::CompositeExplicitAutograd, &attend_backward));
  library.impl("attention_backward", dispatch(DispatchKey::Meta, &attend_backward_meta));

  library.def("attention_pairs(int[] grid, str pattern) -> float", &count_pairs);
}

}  // namespace oasis::python
