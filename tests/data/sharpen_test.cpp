#include "data/sharpen.h"

#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

namespace oasis::data {
namespace {

constexpr double kCode = 1 / 127.5;  // one 8-bit code value on the [-1, 1] scale

// The edge is 80 code values high. A pixel next to it differs from the blurred image by nearly half
// of that, which exceeds the threshold. A pixel far from it does not differ.
TEST(Sharpen, MakesAnEdgeSteeperAndLeavesFlatAreas) {
  at::Tensor clip = torch::full({3, 2, 40, 64}, -40 * kCode);
  clip.narrow(3, 32, 32).fill_(40 * kCode);
  const at::Tensor sharp = sharpen(clip, {});
  EXPECT_TRUE(sharp.narrow(3, 0, 20).allclose(clip.narrow(3, 0, 20)));
  const at::Tensor added = (sharp - clip).select(3, 32) / kCode;
  // The blur's centre weight is 1 / (2.5 sqrt(2 pi)) = 0.1596, and each side has half of the rest.
  EXPECT_NEAR(added.min().item<double>(), 0.8 * 80 * (0.5 - 0.1596 / 2), 0.2);
  EXPECT_NEAR(added.max().item<double>(), added.min().item<double>(), 1e-3);
}

TEST(Sharpen, LeavesWhatHardlyStandsOut) {
  torch::manual_seed(1);
  const at::Tensor noise = 0.2 + 5 * kCode * (torch::rand({3, 1, 32, 32}) * 2 - 1);
  EXPECT_TRUE(sharpen(noise, {}).allclose(noise));
  EXPECT_FALSE(sharpen(noise, {.threshold = 1}).allclose(noise));
}

}  // namespace
}  // namespace oasis::data
