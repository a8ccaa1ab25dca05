#include <ATen/ATen.h>
#include <gmock/gmock.h>

#include "losses/trunk.h"
#include "oasis/metrics/dists.h"
#include "support/error_of.h"

namespace oasis::metrics {
namespace {

TEST(DistsLoss, TheGradientMatchesAFiniteDifference) {
  at::manual_seed(1);
  const losses::Trunk vgg(losses::LpipsNet::vgg, {});
  checkpoint::StateDict trunk;
  for (const auto& [name, tensor] : vgg.parameters()) trunk[name] = tensor.uniform_(-0.04, 0.04);
  Dists dists(c10::kCPU);
  dists.load(trunk, {{"alpha", at::rand({1, 1475, 1, 1})}, {"beta", at::rand({1, 1475, 1, 1})}},
             "DISTS");
  const at::Tensor reference = at::rand({1, 3, 16, 16}), image = at::rand_like(reference) - 0.5;
  dists.forward(image.requires_grad_(), reference).sum().backward();

  const at::NoGradGuard no_grad;
  const auto slope = image.grad().norm().item<double>();
  const auto at_offset = [&](double offset) {
    return dists.forward(image + offset / slope * image.grad(), reference).item<double>();
  };
  EXPECT_NEAR((at_offset(0.005) - at_offset(-0.005)) / 0.01, slope, 0.05 * slope);
}

TEST(DistsLoss, AVideoIsRefusedWithItsShape) {
  const at::Tensor video = at::zeros({1, 3, 5, 16, 16});
  EXPECT_THAT(test::error_of([&] { Dists(c10::kCPU).forward(video, video); }),
              ::testing::HasSubstr("[1, 3, 5, 16, 16]"));
}

}  // namespace
}  // namespace oasis::metrics
