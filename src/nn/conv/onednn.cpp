#include "nn/conv/onednn.h"

#include <ATen/Context.h>
#include <ATen/core/dispatch/Dispatcher.h>
#include <torch/types.h>

#include <optional>
#include <string>

#if defined(__x86_64__) && __has_include(<ATen/native/CPUBlas.h>)
#include <ATen/native/CPUBlas.h>
#endif
#if defined(CPUBLAS_BRGEMM_F32F32F32) && defined(CPUBLAS_BRGEMM_BF16BF16F32)
#define OASIS_HAS_BRGEMM
#endif

namespace oasis::nn::onednn {
namespace {

/// Looks up the fused convolution and activation operator that PyTorch's compiled graphs use.
const std::optional<c10::OperatorHandle>& pointwise_conv() {
  static const auto handle = [] {
    auto found = c10::Dispatcher::singleton().findSchema({"mkldnn::_convolution_pointwise", ""});
    constexpr std::size_t arguments = 10;  // the number that `activated_conv` passes
    if (found && found->schema().arguments().size() != arguments) found.reset();
    return found;
  }();
  return handle;
}

/// Whether the fused convolution supports `type`. It rejects bfloat16 on CPUs without AVX-512,
/// where LibTorch's regular convolution falls back to a native implementation.
bool convolves(c10::ScalarType type) {
#if defined(__x86_64__)
  if (!at::globalContext().userEnabledMkldnn() || !pointwise_conv()) return false;
  if (type == at::kFloat) return true;
  static const bool wide = __builtin_cpu_supports("avx512bw") &&
                           __builtin_cpu_supports("avx512vl") && __builtin_cpu_supports("avx512dq");
  return type == at::kBFloat16 && wide;
#else
  static_cast<void>(type);
  return false;
#endif
}

}  // namespace

#ifdef OASIS_HAS_BRGEMM
bool multiplies(c10::ScalarType type) {
  if (!at::globalContext().userEnabledMkldnn()) return false;
  if (type == at::kBFloat16) return __builtin_cpu_supports("avx512bf16");
  return type == at::kFloat && __builtin_cpu_supports("avx2");
}

void multiply(ProductShape shape, Submatrix<const float> a, const float* b, Submatrix<float> c,
              bool accumulate) {
  // oneDNN's AVX2 kernel is faster on two halves of 48 columns than on all of them.
  const std::int64_t n = shape.n == 48 && !__builtin_cpu_supports("avx512f") ? 24 : shape.n;
  for (std::int64_t column = 0; column < shape.n; column += n) {
    at::native::cpublas::brgemm(shape.rows, n, shape.k, a.row_stride, shape.n, c.row_stride,
                                accumulate, a.values, b + column, c.values + column);
  }
}

void multiply(ProductShape shape, Submatrix<const at::BFloat16> a, const at::BFloat16* b,
              Submatrix<float> c, bool accumulate) {
  at::native::cpublas::brgemm(shape.rows, shape.n, shape.k, a.row_stride, shape.n, c.row_stride,
                              accumulate, a.values, b, c.values);
}

void release() { at::native::cpublas::brgemm_release(); }
#else
bool multiplies(c10::ScalarType) { return false; }
void multiply(ProductShape, Submatrix<const at::BFloat16>, const at::BFloat16*, Submatrix<float>,
              bool) {}
void multiply(ProductShape, Submatrix<const float>, const float*, Submatrix<float>, bool) {}
void release() {}
#endif

at::Tensor activated_conv(const at::Tensor& frames, const at::Tensor& weight,
                          const at::Tensor& bias, double negative_slope) {
  if (!convolves(frames.scalar_type())) return {};
  const std::int64_t side = weight.size(2) / 2;
  c10::List<std::optional<at::Scalar>> scalars;
  if (negative_slope != 0) scalars.push_back(at::Scalar(negative_slope));
  const std::string activation = negative_slope == 0 ? "relu" : "leaky_relu";
  torch::jit::Stack stack;
  torch::jit::push(stack, frames, weight, bias.defined() ? c10::IValue(bias) : c10::IValue(),
                   c10::List<std::int64_t>({side, side}), c10::List<std::int64_t>({1, 1}),
                   c10::List<std::int64_t>({1, 1}), std::int64_t{1}, activation, scalars,
                   c10::IValue());
  pointwise_conv()->callBoxed(stack);
  return stack.front().toTensor();
}

}  // namespace oasis::nn::onednn
