#include "nn/attention/mask/tile_mask.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

#include "nn/attention/mask/expression_bounds.h"
#include "nn/attention/mask/key_finder.h"
#include "oasis/nn/head_map.h"
#include "random_masks.h"
#include "support/paths.h"

namespace oasis::nn {
namespace {

/// Counts the (query, key) pairs in all non-empty blocks of 64x64 consecutive tokens.
std::int64_t block_sparse_pairs(const AttentionPattern& pattern, const TokenGrid& grid) {
  std::int64_t blocks = 0;
  for (const at::Tensor& queries : at::arange(grid.count()).split(64)) {
    const at::Tensor keys = mask_rows(pattern, grid, queries).view(at::kByte).amax(0);
    blocks += at::pad(keys, {0, -grid.count() & 63}).view({-1, 64}).amax(1).sum().item<int>();
  }
  return blocks * 64 * 64;
}

/// Returns how often the kernels would visit each token pair under the mask's tables,
/// `[own, other]`.
at::Tensor pairs_in_tables(const TileMask& mask) {
  const auto& [own, first_step, steps, offsets, bits] = mask.tables();
  at::Tensor counts = at::zeros({mask.grid().count(), mask.grid().count()}, at::kLong);
  for (std::int64_t tile = 0; tile + 1 < first_step.numel(); ++tile) {
    for (int i = first_step[tile].item<int>(); i < first_step[tile + 1].item<int>(); ++i) {
      const at::Tensor step = steps.view({-1, 3})[i];
      const at::Tensor words = bits.view(at::kLong).view({-1, 64, 1})[step[2]];
      counts.index_put_({own.view({-1, 64, 1})[tile], step[0] + offsets.view({-1, 64})[step[1]]},
                        words.bitwise_right_shift(at::arange(64)) & 1, /*accumulate=*/true);
    }
  }
  return counts;
}

TEST(TileMask, HoldsEachPairOfAnyMaskOnceAndBeatsPlainBlocks) {
  const TokenGrid grid{3, 7, 11};
  std::vector<test::RandomMask> masks = test::random_masks(4, 40, grid);
  for (const std::string text : {"dx % 3 == 0 and dy <= 1", "dx == 0", "-1 <= dx <= 4 and dt >= 0",
                                 "kt == 0 or abs(dy) + abs(dx) < 2", "ky // 2 == qy // 2"}) {
    masks.push_back({text, mask_rows(find_pattern("p=" + text), grid, at::arange(grid.count()))});
  }
  int compared = 0;
  for (const auto& [text, mask] : masks) {
    if (!mask.defined() || !mask.any(1).all().item<bool>()) continue;
    ++compared;
    const AttentionPattern& pattern = find_pattern("p=" + text);
    for (const bool transposed : {false, true}) {
      const TileMask tiles(pattern, grid, at::kCPU, kMaskCacheBytes, transposed);
      EXPECT_TRUE(pairs_in_tables(tiles).equal((transposed ? mask.t() : mask).to(at::kLong)))
          << text;
      EXPECT_LE(tiles.computed_pairs(), block_sparse_pairs(pattern, grid)) << text;
    }
  }
  EXPECT_GE(compared, 15);
}

TEST(TileMask, TheExamplesComputeNoMorePairsThanPlainBlocks) {
  const HeadMap map = read_head_map(test::source_dir() + "/examples/patterns/head_map.yaml", 3, 4);
  // Upper bounds on the computed pairs, as a fraction of plain block-sparse attention. Gathered
  // tiles must keep their advantage.
  const std::map<std::string, double> most = {{"temporal", 0.2},
                                              {"dilated", 0.2},
                                              {"sliding_tile", 0.6},
                                              {"sink_window", 1},
                                              {"radial", 1}};
  ASSERT_EQ(defined_patterns(map).size(), most.size());
  for (const TokenGrid& grid : {TokenGrid{5, 20, 40}, TokenGrid{5, 45, 80}}) {
    for (const std::string& entry : defined_patterns(map)) {
      const AttentionPattern& pattern = find_pattern(entry);
      const auto plain = static_cast<double>(block_sparse_pairs(pattern, grid));
      for (const bool transposed : {false, true}) {
        const TileMask tiles(pattern, grid, at::kCPU, kMaskCacheBytes / 2, transposed);
        ASSERT_TRUE(tiles.fits()) << entry;
        EXPECT_LE(tiles.computed_pairs(), most.at(pattern_name(entry)) * plain) << entry;
      }
    }
  }
}

TEST(ExpressionBounds, NeverContradictPython) {
  const TokenGrid grid{2, 4, 5};
  std::mt19937 random(1);
  std::map<Coverage, int> seen;
  for (const auto& [text, mask] : test::random_masks(5, 400, grid)) {
    const MaskExpression expression = parse_mask_expression(text);
    if (!mask.defined()) {
      const TokenBox whole{{{0, 1}, {0, 3}, {0, 4}}};
      EXPECT_EQ(expression_coverage(expression, whole, whole, grid), Coverage::unknown) << text;
      continue;
    }
    for (int trial = 0; trial < 50; ++trial) {
      at::Tensor part = mask.view({2, 4, 5, 2, 4, 5});
      std::array<TokenBox, 2> boxes{};
      for (int axis = 0; axis < 6; ++axis) {
        std::uniform_int_distribution<std::int64_t> position(0, part.size(axis) - 1);
        const auto [low, high] = std::minmax({position(random), position(random)});
        boxes.at(axis / 3).at(axis % 3) = {low, high};
        part = part.slice(axis, low, high + 1);
      }
      const Coverage coverage = expression_coverage(expression, boxes[0], boxes[1], grid);
      ++seen[coverage];
      if (coverage == Coverage::unknown) continue;
      ASSERT_TRUE((part == (coverage == Coverage::all)).all().item<bool>()) << text;
    }
  }
  EXPECT_GT(std::min(seen[Coverage::none], seen[Coverage::all]), 1000);
}

}  // namespace
}  // namespace oasis::nn
