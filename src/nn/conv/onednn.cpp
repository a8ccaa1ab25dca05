#include "nn/conv/onednn.h"

#include <ATen/Context.h>
#include <ATen/Version.h>
#include <ATen/core/dispatch/Dispatcher.h>
#include <torch/types.h>

#include <cstddef>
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

/// Looks up one of the operators that PyTorch's compiled graphs use, if it still takes `arguments`.
std::optional<c10::OperatorHandle> find_operator(const char* name, std::size_t arguments) {
  auto found = c10::Dispatcher::singleton().findSchema({name, ""});
  if (found && found->schema().arguments().size() != arguments) found.reset();
  return found;
}

const std::optional<c10::OperatorHandle>& pointwise_conv() {
  static const auto handle = find_operator("mkldnn::_convolution_pointwise", 10);
  return handle;
}

const std::optional<c10::OperatorHandle>& pointwise_linear() {
  static const auto handle = find_operator("mkldnn::_linear_pointwise", 6);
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

bool outruns_blas() {
#if defined(__x86_64__)
  static const bool is_amd_with_avx512 =
      __builtin_cpu_is("amd") && at::get_cpu_capability() == "AVX512";
  return is_amd_with_avx512 && multiplies(at::kFloat) && pointwise_linear();
#else
  return false;
#endif
}

at::Tensor linear(const at::Tensor& rows, const at::Tensor& weight,
                  const std::optional<at::Tensor>& bias) {
  // With other strides, oneDNN would take a very slow reference kernel.
  const bool is_dense = weight.is_contiguous() || weight.t().is_contiguous();
  torch::jit::Stack stack;
  torch::jit::push(stack, rows, is_dense ? weight : weight.contiguous(),
                   bias ? c10::IValue(bias->contiguous()) : c10::IValue(), std::string("none"),
                   c10::List<std::optional<at::Scalar>>(), c10::IValue());
  // NOLINTNEXTLINE(bugprone-unchecked-optional-access): `outruns_blas` has checked it.
  pointwise_linear()->callBoxed(stack);
  return stack.front().toTensor();
}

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
