#include "nn/conv/video_conv.h"

#include <ATen/Parallel.h>
#include <gtest/gtest.h>
#include <torch/torch.h>

#include <cstdint>
#include <vector>

namespace oasis::nn {
namespace {

class VideoConv : public testing::Test {
 protected:
  void SetUp() override {
    if (!supports_video_conv(torch::zeros({1}))) GTEST_SKIP() << "needs a CPU with AVX2";
    torch::manual_seed(7);
  }

  /// The definition, in float64.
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

TEST_F(VideoConv, RejectsShapesThatDoNotMatch) {
  const at::Tensor weight = torch::randn({16, 16, 3, 3, 3}), bias = torch::randn({16});
  const at::Tensor clip = torch::randn({1, 16, 2, 8, 8}), narrow = clip.narrow(4, 0, 4);
  EXPECT_THROW(video_conv({{narrow, clip}, 2}, weight, bias), c10::Error);
  EXPECT_THROW(video_conv({{clip}, 2}, weight, bias), c10::Error);
  EXPECT_THROW(video_conv({{clip}}, weight, bias, narrow), c10::Error);
}

}  // namespace
}  // namespace oasis::nn
