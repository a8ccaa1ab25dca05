#include "losses/feature_distance.h"

#include <gtest/gtest.h>
#include <torch/csrc/autograd/autograd.h>
#include <torch/types.h>
#include <torch/utils.h>

namespace oasis::losses {
namespace {

TEST(FeatureDistance, TheFusedPassAgreesWithAutogradInFloat64) {
  torch::manual_seed(0);
  const auto features = [] {
    return at::randn({2, 64, 5, 7})
        .relu()
        .contiguous(at::MemoryFormat::ChannelsLast)
        .requires_grad_();
  };
  const at::Tensor a = features(), b = features();
  const at::Tensor weight = at::rand({1, 64, 1, 1}), scales = at::rand({2, 5, 7});
  const auto results = [&](at::ScalarType type) {
    const at::Tensor distance = feature_distance(a.to(type), b.to(type), weight);
    const at::Tensor loss = (distance * scales).sum();
    std::vector<at::Tensor> all = torch::autograd::grad({loss}, {a, b}, {}, true);
    const at::Tensor first = torch::autograd::grad({loss}, {a}, {}, true, true)[0];
    all.push_back(torch::autograd::grad({first.square().sum()}, {b})[0]);
    all.push_back(distance);
    return all;
  };
  const auto ours = results(at::kFloat), exact = results(at::kDouble);
  for (std::size_t i = 0; i < ours.size(); ++i) {
    EXPECT_LT(((ours[i] - exact[i]).norm() / exact[i].norm()).item<double>(), 1e-5) << i;
  }
  EXPECT_EQ(feature_distance(a, a, weight).max().item<double>(), 0);

  const at::Tensor inactive = at::zeros_like(a).requires_grad_();
  feature_distance(inactive, b, weight).sum().backward();
  EXPECT_TRUE(inactive.grad().isfinite().all().item<bool>());
}

}  // namespace
}  // namespace oasis::losses
