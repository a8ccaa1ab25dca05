#include "nn/attention/mask/expression_pattern.h"

#include <gmock/gmock.h>

#include "nn/attention/mask/block_mask.h"
#include "nn/attention/mask/mask_expression.h"
#include "nn/attention/mask/tile_mask.h"
#include "nn/attention/pattern_cost.h"
#include "random_masks.h"
#include "support/error_of.h"
#include "support/folder_test.h"
#include "support/paths.h"

namespace oasis::nn {
namespace {

using ::testing::HasSubstr;

constexpr const char* kWindowExpression = "w=abs(dt) <= 1 and abs(dy) <= 2 and abs(dx) <= 2";
constexpr const char* kDilatedExpression = "d=dy % 4 == 0 and dx % 4 == 0";

std::string error_in_use(const std::string& expression, const TokenGrid& grid = {2, 3, 4}) {
  return test::error_of(ExitCode::usage,
                        [&] { BlockMask(find_pattern("p=" + expression), grid, at::kCPU); });
}

at::Tensor mask_of_blocks(const AttentionPattern& pattern, const TokenGrid& grid, bool transposed) {
  at::Tensor whole = at::zeros({grid.count(), grid.count()}, at::kBool);
  const BlockFinder finder(pattern, grid, transposed);
  for (const at::Tensor& queries : finder.split(8, 8)) {
    EXPECT_LE(queries.numel(), 8);
    const MaskBlock block = finder.block(queries);
    whole.index_put_({queries.unsqueeze(1), block.keys},
                     block.mask.defined() ? block.mask : at::ones({}, at::kBool));
  }
  return whole;
}

TEST(ExpressionPattern, MeansWhatPythonMeans) {
  const TokenGrid grid{2, 3, 4};
  int divisions_by_zero = 0, without_keys = 0, usable = 0;
  for (const auto& [text, mask] : test::random_masks(1, 600, grid)) {
    SCOPED_TRACE(text);
    const AttentionPattern& pattern = find_pattern("p=" + text);
    if (!mask.defined()) {
      ++divisions_by_zero;
      EXPECT_THAT(test::error_of(ExitCode::usage, [&] { mask_of_blocks(pattern, grid, true); }),
                  HasSubstr("division by zero"));
      continue;
    }
    EXPECT_TRUE(mask_of_blocks(pattern, grid, true).t().equal(mask));
    if (!mask.any(1).all().item<bool>()) {
      ++without_keys;
      EXPECT_THAT(error_in_use(text, grid), HasSubstr("attends to no key"));
      continue;
    }
    ++usable;
    EXPECT_TRUE(mask_of_blocks(pattern, grid, false).equal(mask));
    EXPECT_TRUE(mask_rows(pattern, grid, at::arange(grid.count())).equal(mask));
    EXPECT_EQ(pattern.pairs(grid), mask.sum().item<double>());
  }
  EXPECT_GT(std::min({divisions_by_zero, without_keys, usable}), 20);
}

TEST(ExpressionPattern, RoundsDownAndSkipsOperandsAsPythonDoes) {
  for (const char* text : {"-7 // 2 == -4 and -7 % 2 == 1 and 7 // -2 == -4 and 7 % -2 == -1",
                           "dx == 0 or 12 // dx", "not (dx != 0 and 12 % dx < -99)",
                           "not 0 < dx < 0 // dx", "(0 or 5) + (2 and 3) + (1 < 2) == 9"}) {
    EXPECT_EQ(find_pattern(std::string("p=") + text).pairs({1, 1, 4}), 16) << text;
  }
}

TEST(ExpressionPattern, AgreesWithDenseAttention) {
  const TokenGrid grid{3, 8, 9};
  std::vector<test::RandomMask> masks = test::random_masks(2, 24, grid);
  std::erase_if(masks, [](const auto& each) {
    return !each.mask.defined() || !each.mask.any(1).all().template item<bool>();
  });
  ASSERT_GE(masks.size(), 8U);
  for (const char* sparse : {"dx == 0 and dy == 0", "dx % 4 == 0 and dy % 3 == 0",
                             "(dx + 3 * ky + qt) % 7 == 0", "abs(dx) + abs(dy) + abs(dt) <= 2"}) {
    masks.push_back({sparse, mask_rows(find_pattern(std::string("p=") + sparse), grid,
                                       at::arange(grid.count()))});
  }
  for (const auto& [text, mask] : masks) {
    const AttentionPattern& pattern = find_pattern("p=" + text);
    EXPECT_LT(test::error_against_dense(pattern, mask, grid, 72, at::kFloat), 1e-5) << text;
    EXPECT_LT(test::error_against_dense(pattern, mask, grid, 8, at::kBFloat16), 2e-2) << text;
  }
}

TEST(ExpressionPattern, SyntaxErrorsNameTheColumn) {
  const std::vector<std::pair<std::string, int>> cases = {
      {"", 1},          {"dt % % 2", 6}, {"dt / 2", 4},   {"dt = 0", 4},
      {"dz < 1", 1},    {"(dt < 1", 8},  {"dt < 1)", 7},  {"min(dt)", 7},
      {"abs(1, 2)", 6}, {"dt ** 2", 4},  {"dt < 1.5", 7}, {"dt < 01", 6},
      {"1 + not 2", 5}, {"dt & 1", 4},   {"abs + 1", 5},  {"dt \xff", 4}};
  for (const auto& [text, column] : cases) {
    EXPECT_THAT(error_in_use(text), HasSubstr(fmt::format("'p': column {} ", column))) << text;
  }
  for (const char* entry : {"window=1", "Upper=1", "=1", "a:1=1"}) {
    EXPECT_THAT(test::error_of(ExitCode::usage, [&] { find_pattern(entry); }), HasSubstr("name"))
        << entry;
  }
}

TEST(ExpressionPattern, RefusesWhatCannotBeEvaluated) {
  EXPECT_THAT(error_in_use("1 + 4 // dx"), HasSubstr("'p': column 7: division by zero"));
  EXPECT_THAT(error_in_use("1 + kx % (T - 1)", {1, 3, 4}), HasSubstr("column 8: division by zero"));
  EXPECT_THAT(error_in_use("dx * 4611686018427387904"), HasSubstr("column 4: overflow"));
  EXPECT_THAT(error_in_use("9223372036854775808"), HasSubstr("overflow"));
  EXPECT_THAT(error_in_use("dt > 0"), HasSubstr("frame 1, row 0, column 0"));
}

TEST(ExpressionPattern, LengthAndNestingAreLimited) {
  const auto nested = [](std::size_t depth) {
    return std::string(depth, '(') + "1" + std::string(depth, ')');
  };
  EXPECT_EQ(error_in_use(nested(kMaxExpressionDepth)), "");
  EXPECT_THAT(error_in_use(nested(kMaxExpressionDepth + 1)), HasSubstr("32 levels"));
  EXPECT_THAT(error_in_use(std::string(900, '-') + "1"), HasSubstr("32 levels"));
  std::string longest = "10";
  while (longest.size() < kMaxExpressionLength) longest += "+1";
  EXPECT_EQ(error_in_use(longest), "");
  EXPECT_THAT(error_in_use(longest + " "), HasSubstr("the limit is 1000"));
}

TEST(ExpressionPattern, LittleIsComputedBeyondTheMask) {
  const TokenGrid grid{9, 45, 80};
  const double all = find_pattern("global").pairs(grid);
  const AttentionPattern& window = find_pattern(kWindowExpression);
  const AttentionPattern& dilated = find_pattern(kDilatedExpression);
  EXPECT_EQ(offset_table(window, grid).numel(), 17 * 89 * 159);
  EXPECT_FALSE(offset_table(find_pattern("p=kt == 0"), grid).defined());
  EXPECT_EQ(computed_pairs(window, grid, at::kCPU, at::kFloat, 128),
            find_pattern("window").pairs(grid));
  EXPECT_EQ(computed_pairs(dilated, grid, at::kCPU, at::kFloat, 128), dilated.pairs(grid));
  EXPECT_EQ(BlockMask(dilated, grid, at::kCPU).size(), 16U);
  for (const auto& [pattern, share] : {std::pair(&window, 0.02), std::pair(&dilated, 0.12)}) {
    const TileMask tiles(*pattern, grid, at::kCPU);
    EXPECT_LT(static_cast<double>(tiles.computed_pairs()), share * all);
    EXPECT_LT(tiles.bytes(), 1 << 20);
  }
  EXPECT_FALSE(TileMask(window, grid, at::kCPU, /*cache_bytes=*/1000).fits());
}

class DefinedHeadMap : public test::FolderTest {
 protected:
  HeadMap read(const std::string& format, const std::string& patterns,
               const std::string& heads = "global, a") const {
    write_file("map.yaml", fmt::format("format: {}\nwindow: [3, 5, 5]\n{}layers:\n  - [{}]\n",
                                       format, patterns, heads));
    return read_head_map(folder_ / "map.yaml", 1, 2);
  }
};

TEST_F(DefinedHeadMap, KeepsItsOwnDefinitions) {
  HeadMap map = read("2", "patterns:\n  a: \"dt % 2 == 0\"\n");
  const HeadMap other = read("2", "patterns:\n  a: dx == 0\n");
  EXPECT_EQ(find_pattern(map.layers[0][1]).pairs({1, 1, 3}), 9);
  EXPECT_EQ(find_pattern(other.layers[0][1]).pairs({1, 1, 3}), 3);
  EXPECT_EQ(count_heads(map, "a"), 1);
  write_head_map(folder_ / "out.yaml", map);
  EXPECT_EQ(
      read_file("out.yaml"),
      "format: 2\nwindow: [3, 5, 5]\npatterns:\n  a: \"dt % 2 == 0\"\nlayers:\n  - [global, a]\n");
  map.layers[0][0] = other.layers[0][1];
  EXPECT_THAT(test::error_of(ExitCode::usage, [&] { write_head_map(folder_ / "out.yaml", map); }),
              HasSubstr("rename"));
  write_head_map(folder_ / "out.yaml", read("2", "patterns: {a: 1}\n", "global, intra"));
  EXPECT_THAT(read_file("out.yaml"), testing::StartsWith("format: 1\nwindow: [3, 5, 5]\nlayers"));
}

TEST_F(DefinedHeadMap, ErrorsNameTheLine) {
  EXPECT_THAT(test::error_of(ExitCode::usage, [&] { read("2", "patterns:\n  a: dt +\n"); }),
              testing::ContainsRegex("map.yaml:4: .*column 5"));
  EXPECT_THAT(test::error_of(ExitCode::usage, [&] { read("1", "patterns: {a: 1}\n"); }),
              HasSubstr("format: 2"));
  EXPECT_THAT(test::error_of(ExitCode::usage, [&] { read("2", "patterns: {b: 1}\n"); }),
              HasSubstr("unknown"));
  EXPECT_THAT(test::error_of(ExitCode::usage, [&] { read("1", "", "global, a=1"); }),
              HasSubstr("under 'patterns:'"));
  std::string many = "patterns:\n";
  for (char name = 'a'; name < 'a' + 17; ++name) many += fmt::format("  {}: 1\n", name);
  EXPECT_THAT(test::error_of(ExitCode::usage, [&] { read("2", many); }), HasSubstr("16 patterns"));
}

TEST(ExamplePatterns, WorkOnAnyGrid) {
  const HeadMap map = read_head_map(test::source_dir() + "/examples/patterns/head_map.yaml", 3, 4);
  EXPECT_EQ(defined_patterns(map).size(), 5U);
  for (const std::string& entry : defined_patterns(map)) {
    EXPECT_EQ(BlockMask(find_pattern(entry), {1, 1, 1}, at::kCPU).pairs(), 1) << entry;
    EXPECT_LT(BlockMask(find_pattern(entry), {9, 10, 12}, at::kCPU).pairs(), 0.8 * 1080 * 1080);
  }
  EXPECT_EQ(mask_cache_bytes(map.layers, 32400), 5 * kMaskCacheBytes);
  EXPECT_EQ(mask_cache_bytes({{"global", "intra", "window:3x7x7"}}, 32400), 0);
}

}  // namespace
}  // namespace oasis::nn
