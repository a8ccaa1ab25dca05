#include "train/distributed/gradient_buckets.h"

#include <gtest/gtest.h>
#include <torch/types.h>

namespace oasis::train {
namespace {

const std::vector<std::pair<std::string, at::Tensor>> part_shapes = {
    {"projector.weight", torch::zeros({2})},
    {"dit.blocks.0.weight", torch::zeros({2, 2})},
    {"dit.head.bias", torch::zeros({1})},
    {"decoder.1.weight", torch::zeros({3})}};

TEST(PartGradients, AreNormsOfTheirSpans) {
  const PartGradients watch(part_shapes);
  const at::Tensor flat =
      torch::tensor({3.0, 4.0, 1.0, 1.0, 1.0, 1.0, 0.0, 0.0, -2.0, 0.0, /*padding=*/9.0});
  const auto norms = watch.norms(flat);
  ASSERT_EQ(norms.size(), 3U);
  EXPECT_DOUBLE_EQ(norms.at("grad_norm/projector").item<double>(), 5.0);
  EXPECT_DOUBLE_EQ(norms.at("grad_norm/dit").item<double>(), 2.0);
  EXPECT_DOUBLE_EQ(norms.at("grad_norm/decoder").item<double>(), 2.0);
}

TEST(PartGradients, SayOnceThatAPartIsSilent) {
  PartGradients watch(part_shapes);
  for (std::int64_t step = 1; step < PartGradients::patience; ++step) {
    EXPECT_TRUE(watch.silent({{"grad_norm/dit", 0.0}, {"grad_norm/decoder", 1.0}}).empty()) << step;
  }
  EXPECT_EQ(watch.silent({{"grad_norm/dit", 1e-7}, {"grad_norm/decoder", 1.0}}),
            std::vector<std::string>{"dit"});
  EXPECT_TRUE(watch.silent({{"grad_norm/dit", 0.0}, {"grad_norm/decoder", 1.0}}).empty());
}

TEST(PartGradients, ForgiveAPartThatLearnsAgain) {
  PartGradients watch(part_shapes);
  for (std::int64_t step = 1; step < 3 * PartGradients::patience; ++step) {
    const double dit = step % PartGradients::patience == 0 ? 0.01 : 0.0;
    EXPECT_TRUE(watch.silent({{"grad_norm/dit", dit}, {"grad_norm/decoder", 1.0}}).empty()) << step;
  }
}

}  // namespace
}  // namespace oasis::train
