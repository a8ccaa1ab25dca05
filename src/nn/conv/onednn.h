#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <optional>

/// Wrappers for oneDNN features that LibTorch contains but does not expose in its public API. No
/// other code calls them directly. If a LibTorch version or the CPU lacks a feature, the wrappers
/// report that, and callers fall back to the public API.
namespace oasis::nn::onednn {

/// Whether `multiply` works for matrices of this type.
bool multiplies(c10::ScalarType type);

struct ProductShape {
  std::int64_t rows, n, k;
};

/// A range of columns of a wider row-major matrix.
template <typename T>
struct Submatrix {
  T* values;
  std::int64_t row_stride;
};

/// Computes the float32 matmul c `[rows, n]` = a `[rows, k]` * b `[k, n]`, or with `accumulate`
/// adds it to c. In bf16, b must have pairs of rows interleaved: `[k / 2, n, 2]`.
void multiply(ProductShape shape, Submatrix<const float> a, const float* b, Submatrix<float> c,
              bool accumulate);
void multiply(ProductShape shape, Submatrix<const at::BFloat16> a, const at::BFloat16* b,
              Submatrix<float> c, bool accumulate);

/// Releases the resources that `multiply` acquired on this thread.
void release();

/// Whether `multiply` and `linear` work, and are faster than LibTorch's float32 matmuls. Those call
/// MKL, which does not use AVX-512 on AMD CPUs.
bool outruns_blas();

/// Computes `at::linear` of float32 `rows` `[n, in]`, without gradients, where `outruns_blas`.
at::Tensor linear(const at::Tensor& rows, const at::Tensor& weight,
                  const std::optional<at::Tensor>& bias);

/// Computes `nn::activated_conv` in one pass. Returns an undefined tensor if that is unsupported.
at::Tensor activated_conv(const at::Tensor& frames, const at::Tensor& weight,
                          const at::Tensor& bias, double negative_slope);

}  // namespace oasis::nn::onednn
