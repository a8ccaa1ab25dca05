#include "mocked_gpu.h"
#include "nn/attention/mask/tiled_attention.h"
#include "nn/attention/pattern_cost.h"
#include "nn/attention/random_masks.h"

namespace oasis::nn {
namespace {

TEST(MaskedAttentionOnGpu, RandomExpressionsAgreeWithDenseAttention) {
  ASSERT_TRUE(has_tile_kernels(test::mocked_gpu(), at::kBFloat16, 128));
  const TokenGrid grid{2, 5, 9};
  int compared = 0;
  for (const auto& [text, mask] : test::random_masks(3, 24, grid)) {
    if (!mask.defined() || !mask.any(1).all().item<bool>()) continue;
    const auto error = [&, &pattern = find_pattern("p=" + text), &dense = mask](
                           std::int64_t head_dim, at::ScalarType dtype) {
      return test::error_against_dense(pattern, dense, grid, head_dim, dtype, test::mocked_gpu());
    };
    if (compared++ % 2 == 0) {
      EXPECT_LT(error(128, at::kBFloat16), 2e-2) << text;
    } else {
      EXPECT_LT(error(128, at::kHalf), 3e-3) << text;
    }
    EXPECT_LT(error(16, at::kFloat), 1e-5) << text;  // without the kernel
  }
  EXPECT_GE(compared, 8);
}

TEST(MaskedAttentionOnGpu, TheWindowAsAnExpressionComputesFewPairs) {
  const TokenGrid grid{9, 45, 80};
  const AttentionPattern& window = find_pattern("p=abs(dt) <= 1 and abs(dy) <= 2 and abs(dx) <= 2");
  const double computed = computed_pairs(window, grid, test::mocked_gpu(), at::kBFloat16, 128);
  EXPECT_GT(computed, window.pairs(grid));
  EXPECT_LT(computed, 0.02 * find_pattern("global").pairs(grid));
}

}  // namespace
}  // namespace oasis::nn
