#include <gtest/gtest.h>
#include <torch/types.h>

#include "nn/layers.h"
#include "nn/rope.h"

namespace oasis::nn {
namespace {

TEST(LayerNorm, ResultInAnotherDtype) {
  const auto x = torch::randn({2, 3, 16}), scale = torch::rand({16}), shift = torch::rand({16});
  const auto expected = layer_norm(x, scale, shift, 1e-6);
  EXPECT_TRUE(
      torch::equal(layer_norm(x, scale, shift, 1e-6, at::kBFloat16), expected.to(at::kBFloat16)));
}

TEST(AddGated, AddsInTheDtypeOfTheStream) {
  const auto x = torch::randn({2, 3, 8}), gate = torch::randn({8});
  const auto y = torch::randn({2, 3, 8}).to(at::kBFloat16);
  const auto expected = x + gate * y.to(at::kFloat);
  const auto kept = x.clone();
  EXPECT_TRUE(torch::allclose(add_gated(x, y, gate), expected, 1e-6, 1e-6));
  EXPECT_TRUE(torch::equal(x, kept)) << "changed while a gradient is recorded";
  const at::NoGradGuard no_grad;
  add_gated(x, y, gate);
  EXPECT_TRUE(torch::allclose(x, expected, 1e-6, 1e-6));
}

TEST(GeluTanh, IsTheTanhForm) {
  const auto x = torch::linspace(-6, 6, 49);
  const auto expected = at::gelu(x, "tanh");
  EXPECT_TRUE(torch::equal(gelu_tanh(x), expected));
  const at::NoGradGuard no_grad;
  EXPECT_TRUE(torch::allclose(gelu_tanh(x.clone()), expected, 1e-6, 1e-7));
}

}  // namespace
}  // namespace oasis::nn
