#include "infer/changed_areas.h"

#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <algorithm>
#include <cmath>
#include <vector>

#include "model/bicubic/bicubic_model.h"
#include "nearest_model.h"
#include "noise_video.h"

namespace oasis::infer {
namespace {

constexpr std::int64_t kMargin = 8;

bool holds(const Area& area, std::int64_t row, std::int64_t column) {
  return area.rows.first <= row && row < area.rows.end() && area.cols.first <= column &&
         column < area.cols.end();
}

/// A smooth image, to which `seen` adds fresh camera noise of 1.5 code values on each call.
class NoisyScene : public ::testing::Test {
 protected:
  NoisyScene() { torch::manual_seed(4); }

  at::Tensor seen(const at::Tensor& scene) const {
    return scene + torch::randn(scene.sizes()) * 1.5 / 255;
  }

  const at::Tensor scene_ = at::upsample_bicubic2d(torch::rand({1, 3, 25, 40}) * 0.6 + 0.2,
                                                   {200, 330}, /*align_corners=*/false)[0];
  ChangedAreas changed_;
};

TEST_F(NoisyScene, HasAreasOnlyWhereSomethingMoves) {
  ASSERT_EQ(changed_.push(seen(scene_), kMargin).areas.size(), 1U);
  EXPECT_TRUE(changed_.push(seen(scene_), kMargin).areas.empty());

  at::Tensor next = scene_.clone();
  next.narrow(1, 192, 8).select(2, 329) += 12.0 / 255;  // a thin and faint line
  next.select(1, 20).select(1, 100) -= 45.0 / 255;      // a dot
  std::vector<Area> areas = changed_.push(seen(next), kMargin).areas;
  std::sort(areas.begin(), areas.end(),
            [](const Area& a, const Area& b) { return a.rows.first < b.rows.first; });
  ASSERT_EQ(areas.size(), 2U);
  EXPECT_TRUE(holds(areas[0], 20, 100));
  EXPECT_TRUE(holds(areas[1], 199, 329));
  EXPECT_LT(areas[0].pixels() + areas[1].pixels(), 5000);
  EXPECT_TRUE(changed_.push(seen(next), kMargin).areas.empty());
  EXPECT_EQ(changed_.push(seen(scene_.flip(2)), kMargin).areas[0].pixels(), 200 * 330);
}

TEST_F(NoisyScene, FollowsTheLight) {
  EXPECT_FALSE(changed_.push(scene_, kMargin).light.defined());
  const Changes lit = changed_.push(scene_ + 6.0 / 255, kMargin);
  EXPECT_TRUE(lit.areas.empty());
  EXPECT_LT((lit.light - 6.0 / 255).abs().max().item<double>(), 1e-5);

  at::Tensor next = scene_ + 6.0 / 255;
  next.narrow(1, 40, 10).narrow(2, 60, 10).fill_(1);
  const Changes both = changed_.push(next, kMargin);
  ASSERT_EQ(both.areas.size(), 1U);
  // The area is upscaled again at the new brightness, so it needs no offset.
  EXPECT_EQ(both.areas[0].of(both.light).abs().max().item<double>(), 0);
  EXPECT_NEAR(both.light[0][150][300].item<double>(), 6.0 / 255, 1e-5);
  EXPECT_EQ(changed_.push(scene_ + 9.0 / 255, kMargin).areas[0].pixels(), 200 * 330);
}

/// Bicubic upscaling that acts as a per-frame network, and counts the pixels that it is given.
class PixelCounter : public model::BicubicModel {
 public:
  at::Tensor upscale(const at::Tensor& lq) override {
    pixels += lq.size(3) * lq.size(4);
    return model::BicubicModel::upscale(lq);
  }
  model::ClipRules rules() const override { return {.tile_overlap = 16, .frames_alone = true}; }

  std::int64_t pixels = 0;
};

TEST(ChangedAreas, GiveTheFramesOfWholeOnes) {
  constexpr int width = 256, height = 160, frames = 8;
  auto video = noise_video(frames, width, height);
  for (int i = 1; i < frames; ++i) {
    video[i].rgb = video[0].rgb;
    for (std::int64_t y = 40; y < 60; ++y) {  // a bar that moves slowly
      std::fill_n(video[i].rgb.begin() + y * width + 100 + (i < 5 ? 1 : i), 10, 0.9F);
    }
    // A lamp brightens frames 2 and 3.
    for (float& value : video[i].rgb) value += i == 2 || i == 3 ? 5.0F / 255 : 0;
  }
  SceneSettings settings;
  settings.part_frames = 6;
  PixelCounter model;
  const auto parts = upscale_video(model, video, settings);
  EXPECT_LT(model.pixels, width * height * (2 + 0.3 * (frames - 2)));
  settings.reuse = false;
  const auto whole = upscale_video(model, video, settings);
  for (int i = 0; i < frames; ++i) {
    double worst = 0;
    for (std::size_t k = 0; k < whole[i].rgb.size(); ++k) {
      worst = std::max<double>(worst, std::abs(whole[i].rgb[k] - parts[i].rgb[k]));
    }
    EXPECT_LT(worst, 1e-4) << i;
  }
}

}  // namespace
}  // namespace oasis::infer
