#ifdef OASIS_WITH_MEDIA

#include "train/evaluation/latent_image.h"

#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <opencv2/core.hpp>

namespace oasis::train {
namespace {

TEST(LatentPicture, ShowsTheSameStructureWhateverTheChannels) {
  torch::manual_seed(5);
  const at::Tensor scene = at::arange(48.0).view({1, 1, 6, 8}).sin();
  const at::Tensor latent = at::randn({4, 1, 1, 1}) * scene + 0.05 * at::randn({4, 3, 6, 8});
  const at::Tensor turned = std::get<0>(at::linalg_qr(at::randn({4, 4})));
  const at::Tensor other = 7 - 2 * at::einsum("ij,jthw->ithw", {turned, latent});
  const cv::Mat row = latents_side_by_side({other, latent}, 1, {16, 12});
  ASSERT_EQ(row.size(), cv::Size(32, 12));
  const cv::Mat left = row.colRange(0, 16), right = row.colRange(16, 32);
  EXPECT_LE(cv::norm(left, right, cv::NORM_INF), 1);
  cv::Scalar mean, deviation;
  cv::meanStdDev(right, mean, deviation);
  EXPECT_NEAR(deviation[0], 127.5 / 3, 2);
}

}  // namespace
}  // namespace oasis::train

#endif
