#include "nn/packed_linear.h"

#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include "nn/conv/onednn.h"
#include "nn/layers.h"

namespace oasis::nn {
namespace {

TEST(PackedLinear, AgreesWithFloat64AndLeavesOtherShapesUnpacked) {
  const at::NoGradGuard no_grad;
  torch::manual_seed(1);
  for (const at::ScalarType dtype : {at::kFloat, at::kBFloat16}) {
    for (const auto& [in, out, fits] : {std::tuple{64, 96, true},
                                        {768, 32, true},
                                        {3104, 64, true},
                                        {48, 32, false},
                                        {32, 40, false}}) {
      Linear layer(in, out, at::TensorOptions(dtype));
      layer->weight.normal_(0, 0.1);
      layer->bias.normal_();
      const at::Tensor x = at::randn({3, 101, in + 1}).to(dtype).narrow(2, 1, in);
      const at::Tensor exact = layer->forward(x.to(at::kDouble));
      layer->pack_weight();
      EXPECT_EQ(layer->is_packed(), fits && onednn::multiplies(dtype));
      EXPECT_EQ(layer->parameters().front().data_ptr(), layer->weight.data_ptr());
      const at::Tensor result = layer->forward(x);
      ASSERT_EQ(result.scalar_type(), dtype);
      EXPECT_LT(((result - exact).norm() / exact.norm()).item<double>(),
                dtype == at::kFloat ? 2e-6 : 5e-3)
          << dtype << ' ' << in << ' ' << out;
    }
  }
}

TEST(TokenBlocks, CoverEachTokenOnce) {
  const at::NoGradGuard no_grad;
  for (const auto& [tokens, channels] : {std::pair{1, 2}, {144, 2}, {1001, 2}, {1001, 513}}) {
    const at::Tensor x = at::zeros({1, tokens, channels});
    for_token_blocks(
        x, [&](std::int64_t first, std::int64_t count) { x.narrow(1, first, count).add_(1); });
    EXPECT_TRUE(x.equal(at::ones_like(x))) << tokens;
  }
}

}  // namespace
}  // namespace oasis::nn
