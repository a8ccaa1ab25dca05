#include "nn/conv/video_conv.h"

#include <ATen/Parallel.h>
#include <gtest/gtest.h>
#include <torch/csrc/autograd/autograd.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "nn/conv/video_conv_plan.h"

namespace oasis::nn {
namespace {

class VideoConv : public testing::Test {
 protected:
  void SetUp() override {
    if (!supports_video_conv(torch::zeros({1}))) GTEST_SKIP() << "needs a CPU with AVX2";
    torch::manual_seed(7);
  }

  /// Computes the reference result with `conv3d` in float64.
  static at::Tensor reference(const VideoFrames& input, const at::Tensor& weight,
                              const at::Tensor& bias) {
    at::Tensor x = at::cat(input.parts, 2).to(at::kDouble);
    if (input.upsample) x = x.repeat_interleave(2, 3).repeat_interleave(2, 4);
    x = at::constant_pad_nd(x, {1, 1, 1, 1, weight.size(2) - 1, 0});
    return at::conv3d(x, weight.to(at::kDouble), bias.to(at::kDouble)).slice(2, input.context);
  }

  static void expect_close(const at::Tensor& found, const at::Tensor& expected) {
    ASSERT_EQ(found.sizes(), expected.sizes());
    EXPECT_TRUE(found.is_contiguous(at::MemoryFormat::ChannelsLast3d));
    EXPECT_LT(((found - expected).abs().max() / expected.abs().max()).item<double>(), 1e-5);
  }

  /// Checks the forward pass with a residual, and the gradient of each input part.
  static void expect_both_passes(const VideoFrames& input, const at::Tensor& weight,
                                 const at::Tensor& bias) {
    VideoFrames leaves = input;
    for (at::Tensor& part : leaves.parts) part = part.to(at::kDouble).requires_grad_();
    const at::Tensor exact = reference(leaves, weight, bias);
    const at::Tensor noise = torch::randn(exact.sizes());
    expect_close(video_conv(input, weight, bias, noise), exact + noise);
    const auto expected = torch::autograd::grad({exact}, leaves.parts, {noise.to(at::kDouble)});
    const auto found = video_conv_input_gradients(noise, layout_of(input), weight);
    ASSERT_EQ(found.size(), expected.size());
    for (std::size_t i = 0; i < found.size(); ++i) expect_close(found[i], expected[i]);
  }
};

TEST_F(VideoConv, MatchesACausalConvolutionForEveryAmountOfContext) {
  const at::Tensor weight = torch::randn({16, 16, 3, 3, 3}), bias = torch::randn({16});
  for (const std::int64_t context : {0, 1, 2, 3}) {
    for (const std::int64_t frames : {1, 2, 4}) {
      SCOPED_TRACE(testing::Message() << context << " + " << frames << " frames");
      const VideoFrames input{torch::randn({2, 16, context + frames, 5, 9}).split(2, 2), context};
      expect_close(video_conv(input, weight, bias), reference(input, weight, bias));
    }
  }
}

TEST_F(VideoConv, HandlesPartialTilesPanelsAndBlocks) {
  struct Case {
    std::int64_t in, out, height, width;
  };
  for (const Case& with :
       {Case{3, 5, 1, 1}, Case{112, 64, 6, 7}, Case{100, 50, 4, 3}, Case{16, 3, 37, 42}}) {
    SCOPED_TRACE(testing::Message() << with.in << " to " << with.out << " channels");
    const auto layout = at::MemoryFormat::ChannelsLast3d;
    const at::Tensor weight = torch::randn({with.out, with.in, 3, 3, 3}).contiguous(layout);
    const at::Tensor bias = torch::randn({with.out});
    const VideoFrames input{
        {torch::randn({2, with.in, 4, with.height, with.width}).contiguous(layout)}, 1};
    const at::Tensor residual = torch::randn({2, with.out, 3, with.height, with.width});
    expect_close(video_conv(input, weight, bias, residual),
                 reference(input, weight, bias) + residual);
  }
}

TEST_F(VideoConv, ReadsPartsThatAreStoredInBf16) {
  const at::Tensor weight = torch::randn({16, 40, 3, 3, 3}), bias = torch::randn({16});
  for (const std::int64_t group : {1, 4}) {
    VideoFrames input{torch::randn({2, 40, 6, 5, 9}).split(2, 2), 2, false, group};
    for (const std::size_t part : {0, 2}) input.parts[part] = input.parts[part].to(at::kBFloat16);
    expect_close(video_conv(input, weight, bias), reference(input, weight, bias));
  }
}

TEST_F(VideoConv, UpsamplesItsInput) {
  const at::Tensor weight = torch::randn({16, 32, 1, 3, 3}), bias = torch::randn({16});
  const VideoFrames input{{torch::randn({2, 32, 3, 5, 7})}, 0, true};
  expect_close(video_conv(input, weight, bias), reference(input, weight, bias));
}

TEST_F(VideoConv, GivesTheSameBitsForAnyNumberOfThreadsAndAnySplitInTime) {
  const at::Tensor weight = torch::randn({64, 112, 3, 3, 3}), bias = torch::randn({64});
  const at::Tensor clip = torch::randn({1, 112, 5, 9, 14});
  const int threads = at::get_num_threads();
  at::set_num_threads(1);
  const at::Tensor whole = video_conv({{clip}}, weight, bias);
  at::set_num_threads(5);
  const at::Tensor last = video_conv({{clip.narrow(2, 2, 3)}, 2}, weight, bias);
  at::set_num_threads(threads);
  EXPECT_TRUE(at::equal(last, whole.narrow(2, 4, 1)));
}

TEST_F(VideoConv, GroupsAndInputGradientsMatchTheDefinition) {
  const at::Tensor weight = torch::randn({5, 16, 3, 3, 3}), bias = torch::randn({5});
  for (const std::int64_t group : {1, 2, 4}) {
    for (const std::int64_t context : {0, 1, 2, 3}) {
      for (const std::int64_t frames : {1, 4, 11}) {
        SCOPED_TRACE(testing::Message() << context << " + " << frames << " frames by " << group);
        const at::Tensor clip = torch::randn({2, 16, context + frames, 3, 5});
        expect_both_passes({clip.split(3, 2), context, false, group}, weight, bias);
      }
    }
  }
}

TEST_F(VideoConv, GroupsAndInputGradientsHandlePartialStripsPanelsAndBlocks) {
  struct Case {
    std::int64_t in, out, height, width;
    bool upsample;
  };
  for (const Case& with : {Case{100, 50, 2, 31, false}, Case{3, 5, 37, 54, false},
                           Case{16, 3, 3, 5, true}, Case{3, 112, 1, 1, false}}) {
    SCOPED_TRACE(testing::Message() << with.in << " to " << with.out << " channels");
    const auto layout = at::MemoryFormat::ChannelsLast3d;
    const at::Tensor weight = torch::randn({with.out, with.in, 3, 3, 3}).contiguous(layout);
    const at::Tensor clip = torch::randn({1, with.in, 5, with.height, with.width});
    expect_both_passes({{clip.contiguous(layout)}, 1, with.upsample, 4}, weight,
                       torch::randn({with.out}));
  }
}

TEST_F(VideoConv, GroupsGiveTheSameBitsForAnyNumberOfThreadsAndAnySplitBetweenThem) {
  const at::Tensor weight = torch::randn({64, 112, 3, 3, 3}), bias = torch::randn({64});
  const at::Tensor clip = torch::randn({1, 112, 9, 9, 14});
  const int threads = at::get_num_threads();
  for (const std::int64_t group : {2, 4}) {
    const VideoFrames input{{clip}, 0, false, group};
    at::set_num_threads(1);
    const at::Tensor whole = video_conv(input, weight, bias);
    const at::Tensor gradient = video_conv_input_gradients(whole, layout_of(input), weight).front();
    at::set_num_threads(5);
    const at::Tensor first = video_conv({{clip.narrow(2, 0, 1)}, 0, false, group}, weight, bias);
    const at::Tensor rest = video_conv({{clip}, 1, false, group}, weight, bias);
    const at::Tensor last = video_conv({{clip.narrow(2, 3, 6)}, 2, false, group}, weight, bias);
    EXPECT_TRUE(at::equal(at::cat({first, rest}, 2), whole));
    EXPECT_TRUE(at::equal(last, whole.narrow(2, 5, 4)));
    EXPECT_TRUE(
        at::equal(video_conv_input_gradients(whole, layout_of(input), weight)[0], gradient));
  }
  at::set_num_threads(threads);
}

TEST_F(VideoConv, IgnoresGroupsWithoutTemporalWinograd) {
  const at::Tensor weight = torch::randn({16, 16, 3, 3, 3}), bias = torch::randn({16});
  const VideoFrames grouped{{torch::randn({1, 16, 4, 4, 4})}, 0, false, 4};
  const at::Tensor direct = video_conv({grouped.parts}, weight, bias);
  set_video_conv_temporal_winograd(false);
  EXPECT_TRUE(at::equal(video_conv(grouped, weight, bias), direct));
  set_video_conv_temporal_winograd(true);
  EXPECT_FALSE(at::equal(video_conv(grouped, weight, bias), direct));
}

TEST(VideoConvPlan, GroupsSaveConvolutionsInBothPasses) {
  const auto convolutions = [](const VideoConvPlan& plan) {
    std::int64_t count = 0;
    for (const VideoConvPlan::Product& product : plan.products) count += product.count;
    return count;
  };
  for (const auto& [group, expected] : {std::pair{1, 24}, {2, 16}, {4, 12}}) {
    const VideoConvPlan plan = causal_conv_plan(10, 2, 3, group);
    EXPECT_EQ(convolutions(plan), expected);
    EXPECT_EQ(convolutions(transposed_plan(plan)), expected);
  }
  EXPECT_EQ(convolutions(causal_conv_plan(5, 0, 3, 4)), 1 + 6);  // frame 0 sees one tap
}

TEST_F(VideoConv, RejectsShapesThatDoNotMatch) {
  const at::Tensor weight = torch::randn({16, 16, 3, 3, 3}), bias = torch::randn({16});
  const at::Tensor clip = torch::randn({1, 16, 2, 8, 8}), narrow = clip.narrow(4, 0, 4);
  EXPECT_THROW(video_conv({{narrow, clip}, 2}, weight, bias), c10::Error);
  EXPECT_THROW(video_conv({{clip}, 2}, weight, bias), c10::Error);
  EXPECT_THROW(video_conv({{clip}}, weight, bias, narrow), c10::Error);
  EXPECT_THROW(video_conv_input_gradients(clip, {{3}}, weight), c10::Error);
}

}  // namespace
}  // namespace oasis::nn
