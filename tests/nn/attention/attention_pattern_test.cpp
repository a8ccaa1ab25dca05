#include "oasis/nn/attention_pattern.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <torch/csrc/autograd/autograd.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <cmath>
#include <functional>
#include <limits>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nn/attention/mask/block_mask.h"
#include "nn/attention/mask/masked_attention.h"
#include "nn/attention/routed_attention.h"
#include "oasis/core/error.h"
#include "support/error_of.h"

namespace oasis::nn {
namespace {

using ::testing::HasSubstr;

/// An unregistered pattern that counts the calls of its mask.
class TestPattern : public AttentionPattern {
 public:
  explicit TestPattern(MaskFunction function) : function_(std::move(function)) {}

  at::Tensor mask(const TokenCoordinates& query, const TokenCoordinates& key,
                  const TokenGrid& grid) const override {
    ++calls;
    return function_(query, key, grid);
  }

  mutable int calls = 0;

 private:
  MaskFunction function_;
};

MaskFunction mask_of(const std::string& name) {
  return [name](const auto& query, const auto& key, const auto& grid) {
    return find_pattern(name).mask(query, key, grid);
  };
}

at::Tensor same_position(const TokenCoordinates& query, const TokenCoordinates& key,
                         const TokenGrid& /*grid*/) {
  return (query.row == key.row) & (query.col == key.col);
}

/// A causal mask, as an example of one that is not symmetric.
at::Tensor earlier_tokens(const TokenCoordinates& query, const TokenCoordinates& key,
                          const TokenGrid& grid) {
  const auto index = [&](const TokenCoordinates& x) {
    return (x.frame * grid.rows + x.row) * grid.cols + x.col;
  };
  return index(key) <= index(query);
}

/// A mask whose keys do not form a box: the query's frame, and its position in all frames.
at::Tensor frame_or_position(const TokenCoordinates& query, const TokenCoordinates& key,
                             const TokenGrid& grid) {
  return (query.frame == key.frame) | same_position(query, key, grid);
}

/// A mask that is independent of the query, so most queries do not attend to themselves.
at::Tensor first_frame(const TokenCoordinates& /*query*/, const TokenCoordinates& key,
                       const TokenGrid& /*grid*/) {
  return key.frame == 0;
}

at::Tensor whole_mask(const MaskFunction& mask, const TokenGrid& grid) {
  const auto axes = at::meshgrid(
      {torch::arange(grid.frames), torch::arange(grid.rows), torch::arange(grid.cols)}, "ij");
  const auto as = [&](std::int64_t rows, std::int64_t cols) {
    return TokenCoordinates{axes[0].reshape({rows, cols}), axes[1].reshape({rows, cols}),
                            axes[2].reshape({rows, cols})};
  };
  return mask(as(-1, 1), as(1, -1), grid).expand({grid.count(), grid.count()});
}

using AttendFunction =
    std::function<at::Tensor(const at::Tensor&, const at::Tensor&, const at::Tensor&)>;

AttendFunction by_definition(const at::Tensor& mask) {
  return [mask](const at::Tensor& q, const at::Tensor& k, const at::Tensor& v) {
    const auto logits =
        at::matmul(q.transpose(1, 2), k.permute({0, 2, 3, 1})) / std::sqrt(q.size(3));
    const auto weights = logits.masked_fill(~mask, -std::numeric_limits<double>::infinity());
    return at::matmul(weights.softmax(-1), v.transpose(1, 2)).transpose(1, 2);
  };
}

AttendFunction by_pattern(const AttentionPattern& pattern, const TokenGrid& grid) {
  return [&pattern, grid](const auto& q, const auto& k, const auto& v) {
    return pattern.attend(q, k, v, grid);
  };
}

/// The output and the gradients of q, k and v, stacked, for fixed random inputs that are views.
at::Tensor output_and_gradients(const AttendFunction& attend, const TokenGrid& grid,
                                at::ScalarType type = at::kDouble) {
  torch::manual_seed(11);
  const auto qkv = torch::randn({2, grid.count(), 3, 2, 8}, at::kDouble).to(type).requires_grad_();
  const auto out = attend(qkv.select(2, 0), qkv.select(2, 1), qkv.select(2, 2));
  EXPECT_EQ(out.scalar_type(), type);
  out.backward(torch::randn(out.sizes(), at::kDouble).to(type));
  return at::cat({out.detach().unsqueeze(2), qkv.grad()}, 2).to(at::kDouble);
}

double largest_difference(const at::Tensor& a, const at::Tensor& b) {
  return (a - b).abs().max().item<double>();
}

TEST(AttentionPattern, AMaskAloneGivesOutputGradientsAndPairs) {
  const std::vector<MaskFunction> masks = {same_position, earlier_tokens, frame_or_position,
                                           first_frame};
  for (std::size_t i = 0; i < masks.size(); ++i) {
    const TestPattern pattern(masks[i]);
    for (const TokenGrid& grid : {TokenGrid{3, 9, 13}, TokenGrid{1, 1, 1}, TokenGrid{7, 1, 31}}) {
      const auto mask = whole_mask(masks[i], grid);
      EXPECT_LT(largest_difference(output_and_gradients(by_pattern(pattern, grid), grid),
                                   output_and_gradients(by_definition(mask), grid)),
                1e-12)
          << "mask " << i << ", " << grid.count() << " tokens";
      EXPECT_EQ(pattern.pairs(grid), mask.sum().item<double>());
    }
  }
}

TEST(AttentionPattern, TheBuiltInKernelsAgreeWithTheirMasks) {
  const TokenGrid grid{4, 9, 11};
  for (const char* name : {"global", "intra", "window", "window:1x7x3"}) {
    const AttentionPattern& builtin = find_pattern(name);
    const TestPattern masked(mask_of(name));
    EXPECT_LT(largest_difference(output_and_gradients(by_pattern(masked, grid), grid),
                                 output_and_gradients(by_pattern(builtin, grid), grid)),
              1e-12)
        << name;
    EXPECT_EQ(masked.pairs(grid), builtin.pairs(grid)) << name;
  }
}

TEST(AttentionPattern, LowerPrecisionsStayClose) {
  const TokenGrid grid{3, 9, 13};
  const TestPattern pattern(mask_of("window"));
  const auto in = [&](at::ScalarType type) {
    return output_and_gradients(by_pattern(pattern, grid), grid, type);
  };
  EXPECT_LT(largest_difference(in(at::kFloat), in(at::kDouble)), 1e-5);
  EXPECT_LT(largest_difference(in(at::kBFloat16), in(at::kDouble)), 0.06);
}

TEST(AttentionPattern, TheMaskIsEvaluatedOncePerGridAndServesTrainingAfterInference) {
  const TokenGrid grid{3, 9, 13}, other{3, 13, 9};
  const TestPattern pattern(same_position);
  {
    const c10::InferenceMode inference;
    const auto x = torch::randn({1, grid.count(), 1, 4});
    pattern.attend(x, x, x, grid);
    pattern.attend(x, x, x, other);
  }
  const int calls = pattern.calls;
  output_and_gradients(by_pattern(pattern, grid), grid);
  pattern.pairs(other);
  EXPECT_EQ(pattern.calls, calls);
}

TEST(AttentionPattern, RefusesInvalidMasksAndInputs) {
  const TokenGrid grid{2, 3, 4};
  const auto x = torch::zeros({1, grid.count(), 1, 4});
  const auto error_with = [&](const MaskFunction& mask) {
    return test::error_of([&] { TestPattern(mask).attend(x, x, x, grid); });
  };
  EXPECT_THAT(error_with([](auto& query, auto& key, auto&) { return key.frame > query.frame; }),
              testing::ContainsRegex("at frame 1, .* attends to no key"));
  EXPECT_THAT(error_with([](auto& query, auto& key, auto&) { return key.frame - query.frame; }),
              HasSubstr("bool tensor"));
  EXPECT_THAT(error_with([](auto&, auto&, auto&) { return at::ones({5}, at::kBool); }),
              HasSubstr("broadcasts"));
  EXPECT_THAT(error_with([](auto&, auto&, auto&) { return at::Tensor(); }), HasSubstr("mask()"));
  const TestPattern pattern(same_position);
  EXPECT_THROW(pattern.attend(x, x, x, {2, 3, 5}), Error);
  EXPECT_THROW(pattern.pairs({0, 3, 4}), Error);
  const auto leaf = x.clone().requires_grad_();
  EXPECT_THAT(test::error_of([&] {
                torch::autograd::grad({pattern.attend(leaf, x, x, grid).sum()}, {leaf}, {}, true,
                                      /*create_graph=*/true);
              }),
              HasSubstr("second derivative"));
}

TEST(BlockMask, SkipsWhatIsEmptyWhicheverWayThePatternExtends) {
  const TokenGrid grid{6, 24, 32};
  const auto computed_fraction = [&](const MaskFunction& mask) {
    const TestPattern pattern(mask);
    const BlockMask blocks(pattern, grid, at::kCPU);
    std::int64_t pairs = 0;
    for (std::size_t i = 0; i < blocks.size(); ++i) {
      pairs += blocks.block(i).queries.numel() * blocks.block(i).keys.numel();
    }
    return static_cast<double>(pairs) / find_pattern("global").pairs(grid);
  };
  EXPECT_LT(computed_fraction(mask_of("window")), 0.1);
  EXPECT_DOUBLE_EQ(computed_fraction(mask_of("intra")), 1.0 / 6);
  EXPECT_LT(computed_fraction(same_position), 0.03);
}

TEST(BlockMask, EvaluatesAgainWhatExceedsItsMemory) {
  const TokenGrid grid{3, 12, 14};
  const TestPattern pattern(earlier_tokens);
  const BlockMask whole(pattern, grid, at::kCPU);
  const auto part = std::make_shared<const BlockMask>(pattern, grid, at::kCPU, whole.bytes() / 2);
  EXPECT_GT(part->bytes(), 0);
  EXPECT_LE(part->bytes(), whole.bytes() / 2);
  EXPECT_EQ(part->pairs(), grid.count() * (grid.count() + 1) / 2);
  const auto attend = [&](const auto& q, const auto& k, const auto& v) {
    return masked_attention(q, k, v, part);
  };
  EXPECT_TRUE(at::equal(output_and_gradients(attend, grid),
                        output_and_gradients(by_pattern(pattern, grid), grid)));
}

TEST(BlockMask, TheCacheDropsTheLeastRecentlyUsed) {
  const TestPattern pattern(same_position);
  const TokenGrid a{2, 3, 4}, b{2, 4, 3}, c{2, 2, 6};
  BlockMaskCache cache(2 * BlockMask(pattern, a, at::kCPU).bytes());
  const auto first = cache.get(pattern, a, at::kCPU), second = cache.get(pattern, b, at::kCPU);
  EXPECT_EQ(cache.get(pattern, a, at::kCPU), first);
  cache.get(pattern, c, at::kCPU);
  EXPECT_EQ(cache.get(pattern, a, at::kCPU), first);
  EXPECT_NE(cache.get(pattern, b, at::kCPU), second);
}

/// A "fast path" that returns the first `channels` channels of the values.
class ValuesPattern final : public TestPattern {
 public:
  explicit ValuesPattern(std::int64_t channels) : TestPattern(same_position), channels_(channels) {}

  at::Tensor attend(const at::Tensor& /*q*/, const at::Tensor& /*k*/, const at::Tensor& v,
                    const TokenGrid& /*grid*/) const override {
    return v.narrow(3, 0, channels_);
  }

 private:
  std::int64_t channels_;
};

TEST(PatternRegistry, PassesParametersAndUsesAFastPath) {
  register_pattern("values", [](const std::vector<std::int64_t>& parameters) {
    return std::make_unique<ValuesPattern>(parameters.at(0));
  });
  EXPECT_THAT(pattern_names(), testing::IsSupersetOf({"global", "intra", "values", "window"}));
  EXPECT_EQ(&find_pattern("values:4"), &find_pattern("values:4"));
  EXPECT_EQ(find_pattern("values:4").name(), "values:4");
  const auto q = torch::randn({1, 6, 1, 4}), v = torch::randn_like(q);
  EXPECT_TRUE(at::equal(routed_attention(q, q, v, {2, 1, 3}, {"values:4"}, {}), v));
  EXPECT_THAT(test::error_of([&] {
                routed_attention(q, q, v, {2, 1, 3}, {"values:3"}, {});
              }),
              HasSubstr("'values:3': attend() must return"));
}

TEST(PatternRegistry, RefusesInvalidNamesAndParameters) {
  for (const char* name : {"", "Upper", "9lives", "a,b", "a:1", "null", "window"}) {
    EXPECT_THROW(register_pattern(name, same_position), Error) << name;
  }
  EXPECT_THROW(register_pattern("empty", MaskFunction()), Error);
  for (const char* name :
       {"", "empty", "intra:1", "window:", "window:3x5", "window:3x5x", "window:3x5x5a",
        "window:3x-5x5", "window:3x4x5", "window:99999999999999999999x1x1"}) {
    EXPECT_THAT(test::error_of([&] { find_pattern(name); }),
                HasSubstr(std::string("'") + name + "'"));
  }
}

}  // namespace
}  // namespace oasis::nn
