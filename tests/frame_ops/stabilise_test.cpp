#include "frame_ops/temporal/stabilise.h"

#include <ATen/ATen.h>
#include <ATen/Parallel.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <utility>

#include "frame_ops/temporal/stabilise_operators.h"
#include "moving_scene.h"
#include "oasis/core/error.h"

namespace oasis::frame_ops {
namespace {

using test::largest_difference;
using test::MovingScene;

StabiliserHistory stabilised(const MovingScene& scene) {
  return stabilise(scene.history, scene.source, scene.upscaled, scene.motion);
}

void expect_as_by_operators(const MovingScene& scene) {
  const auto exact = [](const at::Tensor& values) { return values.to(at::kDouble); };
  const StabiliserHistory expected =
      stabilise_by_operators({exact(scene.history.source), exact(scene.history.output)},
                             exact(scene.source), exact(scene.upscaled), exact(scene.motion));
  const StabiliserHistory found = stabilised(scene);
  EXPECT_LT(largest_difference(found.source, expected.source), 1e-5);
  EXPECT_LT(largest_difference(found.output, expected.output), 2e-5);
}

TEST(Stabilise, EqualsTheOperatorsAtEveryScale) {
  for (const std::int64_t scale : {1, 2, 3, 4, 5, 8, 9}) {
    SCOPED_TRACE(scale);
    const MovingScene scene(13, 71, scale);
    expect_as_by_operators(scene);
    const at::Tensor change = stabilised(scene).output - scene.upscaled.clamp(0, 1);
    EXPECT_GT(change.abs().mean().item<double>(), 0.005) << "the history is not used";
  }
}

TEST(Stabilise, EqualsTheOperatorsAtAnySize) {
  for (const auto& [height, width] : {std::pair{1, 1}, {2, 300}, {33, 1}, {3, 2}}) {
    SCOPED_TRACE(testing::Message() << width << "x" << height);
    expect_as_by_operators(MovingScene(height, width, 2));
  }
}

TEST(Stabilise, EqualsTheOperatorsWhereMotionIsRoughAndLeavesTheFrame) {
  MovingScene scene(13, 71, 4);
  // With a flat source, the stabiliser trusts the history everywhere.
  scene.source = scene.history.source = at::full_like(scene.source, 0.5);
  scene.motion = 3 * at::randn_like(scene.motion);
  expect_as_by_operators(scene);
}

TEST(Stabilise, GivesTheSameBitsWhereverTheBandsMeet) {
  const int before = at::get_num_threads();
  for (const std::int64_t scale : {1, 3, 4}) {
    const MovingScene scene(29, 71, scale);
    at::set_num_threads(1);
    const StabiliserHistory expected = stabilised(scene);
    for (const int threads : {2, 7}) {
      at::set_num_threads(threads);
      const StabiliserHistory found = stabilised(scene);
      EXPECT_TRUE(found.source.equal(expected.source)) << threads << " at x" << scale;
      EXPECT_TRUE(found.output.equal(expected.output)) << threads << " at x" << scale;
    }
  }
  at::set_num_threads(before);
}

/// A grey source and the output of a network that removes all noise. The detail that it adds
/// averages to zero within each source pixel.
struct GreyScene {
  at::Tensor source = at::full({3, 9, 41}, 0.5F), upscaled;

  explicit GreyScene(std::int64_t scale) {
    at::manual_seed(1);
    const at::Tensor detail = 0.3 * (at::rand({3, 9 * scale, 41 * scale}) - 0.5);
    const at::Tensor means = at::avg_pool2d(detail, scale);
    upscaled = 0.5 + detail - means.repeat_interleave(scale, 1).repeat_interleave(scale, 2);
  }
};

TEST(Stabilise, GivesWayToTheNewFrameWhereTheHistoryHasDrifted) {
  for (const std::int64_t scale : {2, 3, 4, 8}) {
    const auto [source, upscaled] = GreyScene(scale);
    const at::Tensor output =
        stabilise({source, upscaled + 0.1}, source, upscaled, at::zeros({2, 9, 41})).output;
    EXPECT_LT(255 * (at::avg_pool2d(output, scale) - source).mean().item<double>(), 2) << scale;
  }
}

TEST(Stabilise, AddsNothingOfTheSourcesNoise) {
  const auto [grey, upscaled] = GreyScene(4);
  const at::Tensor source = grey + 0.02 * at::randn_like(grey);
  // The history is 4 code values off, so its error against the source varies with the noise.
  const at::Tensor output =
      stabilise({grey, upscaled + 4.0 / 255}, source, upscaled, at::zeros({2, 9, 41})).output;
  const at::Tensor change = 255 * at::avg_pool2d(output - upscaled, 4);
  EXPECT_GT(change.mean().item<double>(), 1) << "the history is not used";
  EXPECT_LT((change[0] - change[1]).square().mean().sqrt().item<double>(), 0.2)
      << "coloured speckles";
}

TEST(Stabilise, RefusesAHistoryOfAnotherSize) {
  MovingScene scene(9, 13, 2);
  scene.history.output = MovingScene(9, 13, 1).history.output;
  EXPECT_THROW(stabilised(scene), Error);
  scene.history = MovingScene(8, 13, 2).history;
  EXPECT_THROW(stabilised(scene), Error);
  EXPECT_THROW(luma_pair(scene.source, scene.history.source, 48, 48), Error);
}

TEST(Stabilise, LumaIsRoundedAndPadded) {
  const MovingScene scene(9, 35, 1);
  const at::Tensor difference = luma_pair(scene.source, scene.history.source, 48, 40) -
                                luma_pair_by_operators(scene.source, scene.history.source, 48, 40);
  EXPECT_LE(difference.abs().max().item<double>(), 1);  // Rounding may differ at a tie.
  EXPECT_LT(difference.abs().mean().item<double>(), 0.01);
}

}  // namespace
}  // namespace oasis::frame_ops
