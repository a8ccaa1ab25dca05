#include "flow/dis_flow.h"

#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>
#ifdef OASIS_WITH_MEDIA
#include <opencv2/core.hpp>
#endif

#include "flow/warp.h"
#include "frame_ops/temporal/inverse_search.h"
#include "oasis/core/error.h"

namespace oasis::flow {
namespace {

// Frame t of a smooth texture that moves by (3, 1) pixels a frame.
at::Tensor moving_texture(int t) {
  const at::Tensor x = at::arange(96, at::kFloat).view({1, 96}) - 3.0 * t;
  const at::Tensor y = at::arange(64, at::kFloat).view({64, 1}) - 1.0 * t;
  const at::Tensor gray = 0.4 * (at::sin(0.21 * x + 0.13 * y) + at::cos(0.08 * x - 0.31 * y));
  return gray.unsqueeze(0).expand({3, 64, 96});
}

TEST(DisFlow, FindsTheMotionInBothDirections) {
  const at::Tensor clip = at::stack({moving_texture(0), moving_texture(1), moving_texture(2)});
  const ClipFlows flows = DisFlow().estimate(clip);
  ASSERT_EQ(flows.forward.sizes(), (std::vector<std::int64_t>{2, 2, 64, 96}));
  const auto middle = [](const at::Tensor& flow, int channel) {
    return flow.select(1, channel).slice(1, 16, 48).slice(2, 24, 72).median().item<float>();
  };
  EXPECT_NEAR(middle(flows.forward, 0), 3.0, 0.5);
  EXPECT_NEAR(middle(flows.forward, 1), 1.0, 0.5);
  EXPECT_NEAR(middle(flows.backward, 0), -3.0, 0.5);
  EXPECT_NEAR(middle(flows.backward, 1), -1.0, 0.5);
}

TEST(DisFlow, TinyFramesAreRefused) {
  EXPECT_THROW(DisFlow().estimate(at::zeros({2, 3, 8, 64})), Error);
}

/// Noise made smooth, which holds detail of several sizes, seen through a window that glides.
at::Tensor gliding_noise(double x, double y) {
  torch::manual_seed(5);
  at::Tensor picture = at::zeros({1, 1, 160, 224});
  for (const std::int64_t side : {4, 8, 16}) {
    picture += at::upsample_bicubic2d(at::randn({1, 1, 160 / side, 224 / side}), {160, 224}, false);
  }
  const at::Tensor shift = at::tensor({x, y}, at::kFloat).view({1, 2, 1, 1});
  return (warp(picture, shift.expand({1, 2, 160, 224}), WarpPadding::border) * 40 + 128)
      .narrow(2, 20, 120)
      .narrow(3, 20, 180);
}

#ifdef OASIS_WITH_MEDIA
TEST(DisFlow, IsTheSameWhateverTheNumberOfThreads) {
  std::vector<at::Tensor> frames;
  for (const double x : {0.0, 5.0, 11.0}) {
    frames.push_back((gliding_noise(x, -x / 2) / 127.5 - 1).squeeze(1).expand({3, 120, 180}));
  }
  const int threads = cv::getNumThreads(), ours = at::get_num_threads();
  std::vector<at::Tensor> found;
  for (const int count : {1, 2, 7}) {
    cv::setNumThreads(count);
    at::set_num_threads(count);
    found.push_back(DisFlow().estimate(at::stack(frames)).forward);
  }
  cv::setNumThreads(threads);
  at::set_num_threads(ours);
  EXPECT_TRUE(found[1].equal(found[0]));
  EXPECT_TRUE(found[2].equal(found[0]));
}
#endif

TEST(InverseSearch, FollowsNearAndFarMotionsOfSeveralPairsAtOnce) {
  const std::vector<std::pair<double, double>> motions = {
      {0, 0}, {0.5, -0.3}, {-3.2, 1.7}, {11, -7}};
  std::vector<at::Tensor> here, there;
  for (const auto& [x, y] : motions) {
    here.push_back(gliding_noise(0, 0));
    there.push_back(gliding_noise(-x, -y));
  }
  for (const int reduction : {1, 2}) {
    SCOPED_TRACE(reduction);
    const at::Tensor flows = frame_ops::inverse_search(at::cat(here), at::cat(there), reduction);
    ASSERT_EQ(flows.sizes(), (std::vector<std::int64_t>{4, 2, 120, 180}));
    for (std::size_t i = 0; i < motions.size(); ++i) {
      const at::Tensor wanted =
          at::tensor({motions[i].first, motions[i].second}, at::kFloat).view({2, 1, 1});
      const at::Tensor error = (flows[static_cast<std::int64_t>(i)] - wanted).norm(2, {0});
      EXPECT_LT(error.slice(0, 16, -16).slice(1, 16, -16).mean().item<double>(), 0.15) << i;
    }
  }
}

}  // namespace
}  // namespace oasis::flow
