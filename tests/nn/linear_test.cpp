#include "nn/linear.h"

#include <gtest/gtest.h>
#include <torch/autograd.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <vector>

namespace oasis::nn {
namespace {

/// Returns the layer's result, the gradients of the `trained` operands, and their derivatives.
std::vector<at::Tensor> linear_derivatives(std::vector<at::Tensor> operands,
                                           const std::vector<std::size_t>& trained,
                                           at::ScalarType dtype) {
  for (at::Tensor& operand : operands) operand = operand.to(dtype).detach();
  std::vector<at::Tensor> leaves;
  leaves.reserve(trained.size());
  for (const std::size_t i : trained) leaves.push_back(operands[i].requires_grad_());
  const at::Tensor y = nn::linear(operands[0], operands[1], operands[2]);
  auto results = torch::autograd::grad({y.square().sum()}, leaves, {}, {}, /*create_graph=*/true);
  for (const at::Tensor& second : torch::autograd::grad({results[0].square().sum()}, leaves)) {
    results.push_back(second);
  }
  results.push_back(y);
  return results;
}

// The layer is large enough for oneDNN, on the CPUs where that is faster.
TEST(Linear, HasTheValuesAndDerivativesOfFloat64) {
  torch::manual_seed(1);
  const std::vector<at::Tensor> operands{at::randn({3, 201, 131}).narrow(2, 1, 130),
                                         at::randn({150, 133}).narrow(1, 0, 130), at::randn({150})};
  for (const std::vector<std::size_t>& trained :
       {std::vector<std::size_t>{0, 1, 2}, {0}, {1}, {2}}) {
    const auto expected = linear_derivatives(operands, trained, at::kDouble);
    const auto found = linear_derivatives(operands, trained, at::kFloat);
    for (std::size_t i = 0; i < found.size(); ++i) {
      ASSERT_EQ(found[i].sizes(), expected[i].sizes());
      EXPECT_LT(((found[i] - expected[i]).norm() / expected[i].norm()).item<double>(), 2e-6) << i;
    }
  }
  const at::Tensor unbiased = nn::linear(operands[0], operands[1]);
  EXPECT_TRUE(at::allclose(unbiased, operands[0].matmul(operands[1].t()), 1e-4, 1e-4));
}

}  // namespace
}  // namespace oasis::nn
