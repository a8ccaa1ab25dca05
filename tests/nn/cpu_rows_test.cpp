#include "nn/cpu_rows.h"

#include <ATen/record_function.h>
#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <algorithm>
#include <cmath>
#include <memory>
#include <string>
#include <vector>

#include "nn/layers.h"
#include "nn/rope.h"

namespace oasis::nn {
namespace {

/// Expects `actual` to be the float64 result `exact`, rounded once to `dtype`.
void expect_rounded_once(const at::Tensor& actual, const at::Tensor& exact, at::ScalarType dtype) {
  ASSERT_EQ(actual.scalar_type(), dtype);
  const double roundoff = dtype == at::kBFloat16 ? 1.0 / 256 : 0;
  EXPECT_TRUE(at::allclose(actual.to(at::kDouble), exact, roundoff + 1e-5, 1e-5,
                           /*equal_nan=*/true))
      << dtype << ", " << exact.size(-1) << " channels";
}

/// Returns the result of `action`, and expects it to run the row kernel `name` `times` times.
template <typename Action>
auto by_row_kernel(const std::string& name, int times, const Action& action) {
  static std::vector<std::string> called;
  called.clear();
  const auto handle = at::addThreadLocalCallback(at::RecordFunctionCallback(
      [](const at::RecordFunction& scope) -> std::unique_ptr<at::ObserverContext> {
        called.emplace_back(scope.name());
        return nullptr;
      }));
  auto result = action();
  at::removeCallback(handle);
  EXPECT_EQ(std::ranges::count(called, "oasis::" + name), times) << name;
  return result;
}

TEST(CpuRows, LayerNormAgreesWithFloat64) {
  const at::NoGradGuard no_grad;
  torch::manual_seed(1);
  for (const at::ScalarType dtype : {at::kFloat, at::kBFloat16}) {
    for (const std::int64_t channels : {6, 70, 192}) {
      const at::Tensor x = at::randn({2, 200, channels}) + 3;
      x[1][7][2] = NAN;
      const at::Tensor scale = at::randn({channels}), shift = at::randn({channels});
      const at::Tensor exact = at::layer_norm(x.to(at::kDouble), {channels}, scale.to(at::kDouble),
                                              shift.to(at::kDouble), 1e-2);
      const at::Tensor fused =
          by_row_kernel("layer_norm", 1, [&] { return layer_norm(x, scale, shift, 1e-2, dtype); });
      expect_rounded_once(fused, exact, dtype);
    }
  }
}

TEST(CpuRows, NormAndRotationAgreeWithFloat64) {
  const at::NoGradGuard no_grad;
  torch::manual_seed(2);
  const TokenGrid grid{3, 7, 9};
  for (const at::ScalarType dtype : {at::kFloat, at::kBFloat16}) {
    for (const std::int64_t head_dim : {6, 32}) {
      RmsNorm norm(3 * head_dim, 1e-2, at::TensorOptions(dtype));
      norm->weight.uniform_(0.5, 1.5);
      const at::Tensor x = at::randn({2, grid.count(), 3 * head_dim}).to(dtype);
      const auto rotated = [&](at::ScalarType values, at::ScalarType angles) {
        const at::Tensor rotations = rope_rotations(grid, head_dim, angles, at::kCPU);
        return norm_rope(x.to(values).clone(), x.to(values).neg(), norm, norm, 3, rotations);
      };
      const QueriesKeys fused =
          by_row_kernel("norm_rope", 2, [&] { return rotated(dtype, at::kFloat); });
      const QueriesKeys exact =
          by_row_kernel("norm_rope", 0, [&] { return rotated(at::kDouble, at::kDouble); });
      expect_rounded_once(fused.q, exact.q, dtype);
      expect_rounded_once(fused.k, exact.k, dtype);
    }
  }
}

TEST(CpuRows, GeluAndGatedSumAgreeWithFloat64InBf16) {
  const at::NoGradGuard no_grad;
  torch::manual_seed(3);
  const at::Tensor y = (4 * at::randn({2, 300, 70})).to(at::kBFloat16);
  y[0][0][0] = NAN;
  const at::Tensor gelu = by_row_kernel("gelu", 1, [&] { return gelu_tanh(y.clone()); });
  expect_rounded_once(gelu, at::gelu(y.to(at::kDouble), "tanh"), at::kBFloat16);
  const at::Tensor x = at::randn(y.sizes()), gate = at::randn({70});
  const at::Tensor sum =
      by_row_kernel("add_gated", 1, [&] { return add_gated(x.clone(), y, gate); });
  expect_rounded_once(sum, x + gate * y.to(at::kDouble), at::kFloat);
}

TEST(CpuRows, LeaveTrainingAndStridedTensorsToLibTorch) {
  const at::Tensor x = at::ones({4, 8});
  EXPECT_FALSE(cpu_rows_serve(x));
  const at::NoGradGuard no_grad;
  EXPECT_TRUE(cpu_rows_serve(x));
  EXPECT_FALSE(cpu_rows_serve(x.t()));
}

}  // namespace
}  // namespace oasis::nn
