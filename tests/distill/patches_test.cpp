#include "distill/patches.h"

#include <gtest/gtest.h>
#include <torch/types.h>

#include <algorithm>
#include <map>

namespace oasis::distill {
namespace {

constexpr int kWidth = 96, kHeight = 64;
constexpr std::int64_t kSceneLength = 10;

/// Returns `count` scenes, each with a different grey level and a textured right half.
infer::FrameSource scenes(int count) {
  return [count, n = 0](media::Frame& frame) mutable {
    if (n == count * kSceneLength) return false;
    frame.resize(kWidth, kHeight);
    const auto scene = static_cast<double>(n++ / kSceneLength % 5);
    const at::Tensor image = at::full({3, kHeight, kWidth}, 0.1 + 0.2 * scene);
    image.slice(2, kWidth / 2) += 0.1 * torch::rand({kHeight, kWidth / 2});
    std::copy_n(image.const_data_ptr<float>(), image.numel(), frame.rgb.data());
    return true;
  };
}

TEST(PatchSampling, ComeFromEachSceneAndFromWhereDetailIs) {
  const PatchOptions options{40, 16, 4, 1};
  const auto patches = choose_patches(scenes(5), 5 * kSceneLength, options);
  ASSERT_EQ(patches.size(), 40U);
  std::map<int, int> of_scene;
  int textured = 0;
  for (const Patch& patch : patches) {
    EXPECT_GE(patch.clip.size(2), patch.top + options.side);
    EXPECT_GE(patch.clip.size(3), patch.left + options.side);
    ++of_scene[patch.clip.min().item<int>() / 45];
    textured += patch.clip.max().item<int>() > patch.clip.min().item<int>() ? 1 : 0;
  }
  EXPECT_EQ(of_scene.size(), 5U);
  EXPECT_GT(textured, 35) << "half of all places are flat";
}

TEST(PatchSampling, OfManyScenesNoneIsTakenTwice) {
  const auto patches = choose_patches(scenes(5), 5 * kSceneLength, {5, 16, 4, 1});
  std::map<int, int> of_scene;
  for (const Patch& patch : patches) ++of_scene[patch.clip.min().item<int>() / 45];
  EXPECT_EQ(of_scene.size(), 5U);
}

TEST(PatchSampling, AClipLiesInOneScene) {
  for (const Patch& patch : choose_patches(scenes(4), 4 * kSceneLength, {30, 16, 4, 5})) {
    ASSERT_EQ(patch.clip.size(1), 5);
    const at::Tensor darkest = patch.clip.amin({0, 2, 3}).to(at::kInt);
    EXPECT_LT((darkest.max() - darkest.min()).item<int>(), 40);
  }
}

}  // namespace
}  // namespace oasis::distill
