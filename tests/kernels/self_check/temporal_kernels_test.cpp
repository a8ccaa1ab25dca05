// Compares the emulated kernels of optical flow and the stabiliser with the CPU implementation.
#include <ATen/ATen.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <limits>
#include <utility>

#include "../emulation/emulator.h"
#include "emulated.h"
#include "frame_ops/custom_kernels.h"
#include "frame_ops/moving_scene.h"
#include "frame_ops/temporal/inverse_search.h"

namespace oasis::frame_ops {
namespace {

using kernels::emulation::Order;
using kernels::emulation::OrderScope;
using test::largest_difference;
using test::MovingScene;

StabiliserHistory by_kernels(const MovingScene& scene) {
  return emulated(try_stabilise, scene.history, scene.source, scene.upscaled, scene.motion);
}

void expect_as_on_the_cpu(const MovingScene& scene) {
  const StabiliserHistory found = by_kernels(scene);
  const StabiliserHistory expected =
      stabilise(scene.history, scene.source, scene.upscaled, scene.motion);
  EXPECT_LT(largest_difference(found.source, expected.source), 1e-5);
  EXPECT_LT(largest_difference(found.output, expected.output), 5e-5);
}

TEST(StabiliserKernels, EqualTheCpuAtEveryScale) {
  for (const std::int64_t scale : {1, 2, 3, 4, 5, 8}) {
    SCOPED_TRACE(scale);
    expect_as_on_the_cpu(scale > 4 ? MovingScene(9, 13, scale) : MovingScene(19, 35, scale));
  }
}

TEST(StabiliserKernels, TakeFramesOfAnySize) {
  // The last size has more noise samples than the quartile kernel has threads.
  for (const auto& [height, width] : {std::pair{1, 1}, {2, 67}, {33, 1}, {16, 32}, {97, 101}}) {
    SCOPED_TRACE(testing::Message() << width << "x" << height);
    expect_as_on_the_cpu(MovingScene(height, width, height > 50 ? 1 : 2));
  }
}

TEST(StabiliserKernels, EqualTheCpuWithoutNoiseAndWithTooMuch) {
  MovingScene scene(9, 13, 2);
  scene.motion.zero_();
  scene.source = scene.history.source;
  expect_as_on_the_cpu(scene);
  scene.source = (scene.source + 0.03 * at::randn_like(scene.source)).clamp(0, 1);
  expect_as_on_the_cpu(scene);
}

TEST(StabiliserKernels, StayInTheFrameWhateverTheMotion) {
  MovingScene scene(9, 13, 2);
  for (const float motion : {1e30F, -1e30F, std::numeric_limits<float>::quiet_NaN()}) {
    scene.motion.fill_(motion);
    expect_as_on_the_cpu(scene);
  }
}

TEST(StabiliserKernels, GiveTheSameInAnyOrder) {
  const MovingScene scene(9, 21, 3);
  const at::Tensor expected = by_kernels(scene).output;
  const OrderScope order(Order::random);
  EXPECT_TRUE(by_kernels(scene).output.equal(expected));
}

TEST(StabiliserKernels, LumaEqualsTheCpus) {
  const MovingScene scene(9, 35, 1);
  EXPECT_LE(largest_difference(emulated(try_luma_pair, scene.source, scene.history.source, 48, 48),
                               luma_pair(scene.source, scene.history.source, 48, 48)),
            1);
}

/// Returns a frame pair in both orders, in which the left and right halves move differently.
std::pair<at::Tensor, at::Tensor> parting_halves(std::int64_t height, std::int64_t width) {
  at::manual_seed(2);
  const at::Tensor texture = (255 * test::texture(1, height + 8, width + 8)).round();
  const auto window = [&](std::int64_t top, std::int64_t left) {
    return texture.narrow(1, top, height).narrow(2, left, width);
  };
  const at::Tensor first = window(4, 4);
  const at::Tensor second =
      at::where(at::arange(width) < width / 2, window(3, 7), window(6, 0) + 10);
  return {at::stack({first, second}), at::stack({second, first})};
}

TEST(FlowKernels, EqualTheOperatorsAtFullResolution) {
  for (const auto& [height, width] : {std::pair{9, 9}, {12, 70}, {51, 33}}) {
    const auto [here, there] = parting_halves(height, width);
    const at::Tensor expected = inverse_search(here.to(at::kDouble), there.to(at::kDouble), 1);
    EXPECT_LT(largest_difference(emulated(try_inverse_search, here, there, 1), expected), 0.01)
        << width << "x" << height;
  }
}

TEST(FlowKernels, EqualTheOperators) {
  for (const auto& [height, width] : {std::pair{9, 9}, {12, 70}, {101, 33}, {67, 201}}) {
    const auto [here, there] = parting_halves(height, width);
    const at::Tensor expected = inverse_search(here.to(at::kDouble), there.to(at::kDouble));
    EXPECT_LT(largest_difference(emulated(try_inverse_search, here, there, 2), expected), 0.01)
        << width << "x" << height;
  }
}

TEST(FlowKernels, GiveTheSameInAnyOrder) {
  const auto [here, there] = parting_halves(33, 99);
  const at::Tensor expected = emulated(try_inverse_search, here, there, 2);
  const OrderScope order(Order::random);
  EXPECT_TRUE(emulated(try_inverse_search, here, there, 2).equal(expected));
}

TEST(FlowKernels, FindNoMotionInAFlatImage) {
  const at::Tensor flat = at::full({1, 1, 20, 30}, 16.0F);
  EXPECT_EQ(emulated(try_inverse_search, flat, flat + 5, 2).abs().max().item<double>(), 0);
}

}  // namespace
}  // namespace oasis::frame_ops
