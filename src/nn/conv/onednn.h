#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

/// What LibTorch's oneDNN can do beyond the functions that LibTorch publishes. Nothing else calls
/// it: where another LibTorch, or this processor, does not offer it, callers hear so and take the
/// published functions.
namespace oasis::nn::onednn {

/// Whether `multiply` works for matrices of this type.
bool multiplies(c10::ScalarType type);

/// c `[rows, n]`, float32, = a `[rows, k]` times b `[k, n]`, both of `type`; of bf16 matrices b has
/// pairs of rows side by side, `[k / 2, n, 2]`.
void multiply(c10::ScalarType type, std::int64_t rows, std::int64_t n, std::int64_t k,
              const void* a, const void* b, float* c);

struct ProductShape {
  std::int64_t rows, n, k;
};

/// Columns of a wider row-major matrix.
template <typename T>
struct Submatrix {
  T* values;
  std::int64_t row_stride;
};

/// The same in float32 for parts of wider matrices a and c. With `accumulate`, adds to c.
void multiply(ProductShape shape, Submatrix<const float> a, const float* b, Submatrix<float> c,
              bool accumulate);

/// Gives back what this thread needed to multiply.
void release();

/// `nn::activated_conv` in one pass; undefined where it is not offered.
at::Tensor activated_conv(const at::Tensor& frames, const at::Tensor& weight,
                          const at::Tensor& bias, double negative_slope);

}  // namespace oasis::nn::onednn
