#include <gmock/gmock.h>

#include "mocked_gpu.h"
#include "nn/attention/mask/key_finder.h"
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
    const std::int64_t channels = 32 << (compared % 3);
    if (compared++ % 2 == 0) {
      EXPECT_LT(error(channels, at::kBFloat16), 2e-2) << text;
    } else {
      EXPECT_LT(error(channels, at::kHalf), 3e-3) << text;
    }
    EXPECT_LT(error(16, at::kFloat), 1e-5) << text;  // this case does not use the kernel
  }
  EXPECT_GE(compared, 8);
}

TEST(MaskedAttentionOnGpu, WindowsAgreeWithDenseAttention) {
  // The grid truncates each window along at least two axes.
  for (const auto& [name, channels, grid] :
       {std::tuple("window:3x5x5", 32, TokenGrid{3, 5, 9}),
        std::tuple("window:5x9x9", 64, TokenGrid{4, 6, 7}),
        std::tuple("window:9x15x15", 128, TokenGrid{6, 2, 11})}) {
    const AttentionPattern& window = find_pattern(name);
    const at::Tensor mask = mask_rows(window, grid, at::arange(grid.count()));
    EXPECT_LT(
        test::error_against_dense(window, mask, grid, channels, at::kHalf, test::mocked_gpu()),
        3e-3)
        << name;
    EXPECT_EQ(computed_pairs(window, grid, test::mocked_gpu(), at::kHalf, channels),
              TileMask(window, grid, at::kCPU).computed_pairs());
  }
}

TEST(MaskedAttentionOnGpu, ASlowPatternIsReportedOnce) {
  const auto log_of = [](const char* pattern, at::ScalarType dtype, const TokenGrid& grid) {
    const at::Tensor x = at::zeros({1, grid.count(), 1, 32}, dtype).to(test::mocked_gpu());
    testing::internal::CaptureStderr();
    find_pattern(pattern).attend(x, x, x, grid);
    return testing::internal::GetCapturedStderr();
  };
  const TokenGrid small{1, 4, 4}, large{1, 32, 32};
  for (const char* pattern : {"column=dx == 0", "window:1x3x7"}) {
    EXPECT_EQ(log_of(pattern, at::kHalf, large), "");
    EXPECT_THAT(log_of(pattern, at::kFloat, small),
                testing::HasSubstr("cannot use the fused kernel"));
    EXPECT_EQ(log_of(pattern, at::kFloat, small), "");
  }
  const char* scattered = "scattered=(dx + 2 * dy) % 3 != 1";
  EXPECT_EQ(log_of(scattered, at::kHalf, small), "");
  EXPECT_THAT(log_of(scattered, at::kHalf, large),
              testing::HasSubstr("'scattered' computes no fewer pairs"));
  EXPECT_EQ(log_of(scattered, at::kHalf, large), "");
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
