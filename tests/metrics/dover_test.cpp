#include <ATen/CPUGeneratorImpl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <torch/types.h>

#include "metrics/dover_branch.h"
#include "metrics/dover_views.h"
#include "oasis/core/error.h"

namespace oasis::metrics {
namespace {

using testing::Each;

std::optional<at::Generator> generator(std::uint64_t seed) {
  return at::detail::createCPUGenerator(seed);
}

TEST(DoverSampler, Technical) {
  const DoverSampler sampler = {32, 3};
  const auto frames = sampler.indices(100, at::zeros({3}, at::kLong));
  ASSERT_EQ(frames.size(), 96U);
  EXPECT_EQ(frames[0], 0);
  EXPECT_EQ(frames[32], 33);
  EXPECT_EQ(frames[64], 66);
  EXPECT_EQ(frames[64 + 16], 98);
  EXPECT_EQ(frames[64 + 17], 0);
  EXPECT_EQ(sampler.room(194), 0);
  EXPECT_EQ(sampler.room(195), 1);
  EXPECT_EQ(sampler.indices(300, at::tensor({0, 35, 1}, at::kLong))[32], 135);
}

TEST(DoverPlan, AShortVideoShowsItsFirstFrameOnly) {
  EXPECT_THAT(plan_dover(31, 720, 1280).aesthetic, Each(0));
  EXPECT_THAT(plan_dover(31, 720, 1280, generator(3)).aesthetic, Each(0));
}

TEST(DoverPlan, TheSameSeedDrawsTheSame) {
  const auto one = plan_dover(300, 720, 1280, generator(7));
  const auto two = plan_dover(300, 720, 1280, generator(7));
  EXPECT_EQ(one.technical, two.technical);
  EXPECT_TRUE(one.across.equal(two.across));
  const auto drawing = generator(7);
  EXPECT_EQ(plan_dover(300, 720, 1280, drawing).technical, one.technical);
  EXPECT_NE(plan_dover(300, 720, 1280, drawing).technical, one.technical);
  EXPECT_NE(plan_dover(300, 720, 1280, generator(8)).technical, one.technical);
}

// Of 64 frames no start is drawn, so the patches' places come first.
TEST(DoverPlan, DrawsAsTheReferenceDoes) {
  const auto plan = plan_dover(64, 720, 1280, generator(0));
  EXPECT_TRUE(plan.down.flatten().slice(0, 0, 8).equal(
      at::tensor({4, 59, 63, 30, 43, 9, 27, 3}, at::kLong)));
  EXPECT_TRUE(plan.across.flatten().slice(0, 0, 8).equal(
      at::tensor({119, 55, 49, 72, 112, 42, 121, 14}, at::kLong)));
}

TEST(DoverPlan, WithoutAGeneratorPatchesLieInTheMiddle) {
  const auto plan = plan_dover(64, 720, 1280);
  EXPECT_TRUE(plan.down.eq((720 / 7 - 32) / 2).all().item<bool>());
  EXPECT_TRUE(plan.across.eq((1280 / 7 - 32) / 2).all().item<bool>());
}

TEST(DoverResize, WorkedExample) {
  const at::Tensor frame = (4 * at::arange(64)).to(at::kByte).view({1, 8, 8}).expand({3, 8, 8});
  const at::Tensor plain = dover_resize(frame, 3, 3, false);
  EXPECT_TRUE(plain[2].flatten().equal(
      at::tensor({30, 41, 51, 115, 126, 137, 201, 211, 222}).to(at::kByte)));
  const at::Tensor smooth = dover_resize(frame, 3, 3, true);
  EXPECT_TRUE(smooth[0].flatten().equal(
      at::tensor({40, 49, 59, 116, 126, 136, 193, 203, 212}).to(at::kByte)));
  EXPECT_TRUE(dover_resize(frame, 8, 8, true).equal(frame));
}

TEST(DoverFragments, CentredPatchesOfAGradient) {
  const at::Tensor picture = at::arange(8 * 8, at::kByte).view({1, 8, 8}).expand({3, 8, 8});
  const at::Tensor middle = at::ones({2, 2}, at::kLong);
  const at::Tensor spliced = dover_fragments(picture, {2, 2, 2, 2}, middle, middle);
  EXPECT_TRUE(spliced[1].equal(at::tensor({9, 10, 13, 14, 17, 18, 21, 22,  //
                                           41, 42, 45, 46, 49, 50, 53, 54})
                                   .to(at::kByte)
                                   .view({4, 4})));
}

TEST(DoverFragments, RefusesFramesSmallerThanAPatch) {
  const at::Tensor zero = at::zeros({2, 2}, at::kLong);
  EXPECT_THROW(dover_fragments(at::zeros({3, 7, 16}, at::kByte), {2, 2, 8, 8}, zero, zero), Error);
}

TEST(DoverNormalise, MeansBecomeZero) {
  const at::Tensor video = at::full({3, 1, 1, 1}, 124, at::kByte);
  EXPECT_NEAR(dover_normalise(video)[0].item<double>(), 0.325 / 58.395, 1e-6);
}

// Each frame stands where the plan has it, with its clip's patches.
TEST(DoverViews, AreThoseOfTheWholeVideo) {
  at::manual_seed(3);
  const std::int64_t frames = 40;
  const at::Tensor video = at::randint(0, 256, {frames, 3, 250, 300}, at::kByte);
  const auto plan = plan_dover(frames, 250, 300, generator(1));
  DoverViews views(plan, true);
  for (std::int64_t t = 0; t < frames; ++t) views.add(t, video[t]);
  const at::Tensor technical = views.technical();
  for (const std::int64_t i : {0, 31, 32, 70, 95}) {
    const std::int64_t clip = i / 32;
    const at::Tensor fragments =
        dover_fragments(video[plan.technical[static_cast<std::size_t>(i)]], {},
                        plan.down.select(2, clip), plan.across.select(2, clip));
    EXPECT_TRUE(technical[clip].select(1, i % 32).equal(dover_normalise(fragments))) << i;
  }
  const at::Tensor aesthetic = views.aesthetic();
  for (const std::int64_t i : {0, 17, 31}) {
    const at::Tensor frame = video[plan.aesthetic[static_cast<std::size_t>(i)]];
    EXPECT_TRUE(
        aesthetic[0].select(1, i).equal(dover_normalise(dover_resize(frame, 224, 224, true))));
  }
}

TEST(DoverFusion, WorkedExamples) {
  const DoverScores middle = fuse_dover(0.1107, -0.08285);
  EXPECT_NEAR(middle.technical, 0.5, 1e-12);
  EXPECT_NEAR(middle.overall, 0.5, 1e-12);
  const DoverScores good = fuse_dover(0.2, -0.05);
  EXPECT_NEAR(good.technical, 0.771031, 1e-6);
  EXPECT_NEAR(good.aesthetic, 0.704835, 1e-6);
  EXPECT_NEAR(good.overall, 0.746538, 1e-6);
}

}  // namespace
}  // namespace oasis::metrics
