#include "infer/stabiliser.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>
#include <ATen/TensorOperators.h>
#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "oasis/core/error.h"

namespace oasis::infer {
namespace {

constexpr std::int64_t kRows = 80;
constexpr std::int64_t kCols = 128;

// Blotches of 4 to 32 pixels, wide enough for a camera to pan over.
at::Tensor blotches(std::int64_t cols) {
  at::manual_seed(1);
  at::Tensor picture = at::full({1, 3, kRows, cols}, 0.5);
  for (const std::int64_t size : {4, 8, 16, 32}) {
    const at::Tensor coarse = at::rand({1, 3, kRows / size + 2, cols / size + 2}) - 0.5;
    picture += 0.2 * at::upsample_bicubic2d(coarse, {kRows, cols}, /*align_corners=*/false);
  }
  return picture.squeeze(0).clamp(0, 1);
}

at::Tensor with_noise(const at::Tensor& picture, double sigma) {
  return (picture + sigma * at::randn(picture.sizes())).clamp(0, 1);
}

// The source that an upscaler has made `picture` of.
at::Tensor source_of_picture(const at::Tensor& picture, std::int64_t scale = 4) {
  return at::avg_pool2d(picture, {scale, scale});
}

double mean_slope(const at::Tensor& picture) {
  return picture.diff(1, 2).abs().mean().item<double>();
}

TEST(Stabiliser, HoldsAStillSceneStillAtEveryScale) {
  for (const std::int64_t scale : {1, 2, 3, 4, 8}) {
    const at::Tensor scene =
        blotches(kCols).narrow(1, 0, kRows / scale * scale).narrow(2, 0, kCols / scale * scale);
    Stabiliser stabiliser(scale);
    at::Tensor raw;
    at::Tensor held;
    double flicker = 0;
    double left = 0;
    for (int t = 0; t < 30; ++t) {
      const at::Tensor next_raw = with_noise(scene, 0.03);
      const at::Tensor next = stabiliser.push(source_of_picture(scene, scale), next_raw);
      if (t > 10) {
        flicker += (next_raw - raw).square().mean().item<double>();
        left += (next - held).square().mean().item<double>();
      }
      raw = next_raw;
      held = next;
    }
    EXPECT_LT(left, 0.1 * flicker) << "x" << scale;
  }
}

TEST(Stabiliser, TakesFramesOfAnySize) {
  for (const auto& [rows, cols] : {std::pair{1L, 1L}, {2L, 300L}, {300L, 5L}, {13L, 17L}}) {
    Stabiliser stabiliser(2);
    const at::Tensor source = at::full({3, rows, cols}, 0.5);
    const at::Tensor upscaled = at::full({3, 2 * rows, 2 * cols}, 0.5);
    stabiliser.push(source, upscaled);
    EXPECT_TRUE(at::allclose(stabiliser.push(source, upscaled), upscaled)) << rows << "x" << cols;
    EXPECT_THROW(stabiliser.push(source, source), Error);
  }
}

TEST(Stabiliser, GivesTheSameWithAnyNumberOfThreads) {
  const at::Tensor scene = blotches(2 * kCols);
  const std::vector<at::Tensor> frames = {with_noise(scene, 0.03), with_noise(scene, 0.03)};
  const int before = at::get_num_threads();
  std::vector<at::Tensor> held;
  for (const int threads : {1, 2}) {
    at::set_num_threads(threads);
    Stabiliser stabiliser(4);
    stabiliser.push(source_of_picture(scene), frames[0]);
    held.push_back(stabiliser.push(source_of_picture(scene), frames[1]).clone());
  }
  at::set_num_threads(before);
  EXPECT_TRUE(held[1].equal(held[0]));
}

// A square passes over the scene for 16 frames and is gone.
TEST(Stabiliser, NoGhostOfAMovingSquare) {
  const at::Tensor scene = blotches(kCols);
  Stabiliser stabiliser(4);
  at::Tensor held;
  for (std::int64_t t = 0; t < 16; ++t) {
    const std::int64_t left = 8 + 4 * t;
    const at::Tensor frame = scene.clone();
    frame.narrow(1, 32, 32).narrow(2, left, 32).fill_(0.9);
    const at::Tensor difference = stabiliser.push(source_of_picture(frame), frame) - frame;
    difference.narrow(1, 28, 40).narrow(2, left - 4, 40).zero_();
    const at::Tensor areas = at::avg_pool2d(difference.unsqueeze(0), {12, 12}, {4, 4});
    EXPECT_LT(areas.abs().max().item<double>(), 0.1) << "frame " << t;
  }
  for (int t = 0; t < 20; ++t) held = stabiliser.push(source_of_picture(scene), scene);
  EXPECT_LT((held - scene).abs().max().item<double>(), 0.03);
}

TEST(Stabiliser, DoesNotFadeOver300Frames) {
  const at::Tensor scene = blotches(kCols + 300);
  Stabiliser stabiliser(4);
  for (std::int64_t t = 0; t < 300; ++t) {
    const at::Tensor frame = scene.narrow(2, t, kCols);
    const at::Tensor held = stabiliser.push(source_of_picture(frame), frame);
    if (t % 50 != 49) continue;
    EXPECT_NEAR(mean_slope(held) / mean_slope(frame), 1, 0.1) << "frame " << t;
  }
}

TEST(Stabiliser, ANewSceneBeginsAnew) {
  const at::Tensor scene = blotches(kCols);
  Stabiliser stabiliser(4);
  stabiliser.push(source_of_picture(scene), scene);
  stabiliser.reset();
  const at::Tensor next = with_noise(scene, 0.01);
  EXPECT_TRUE(at::equal(stabiliser.push(source_of_picture(scene), next), next));
}

// The scene driver writes changed areas into the network's last frame.
TEST(Stabiliser, ClampsTheUpscaledFrameAndDoesNotKeepIt) {
  const at::Tensor frame = 4 * blotches(kCols) - 1.5, source = source_of_picture(frame.clamp(0, 1));
  Stabiliser given_raw(4), given_clamped(4);
  for (int t = 0; t < 3; ++t) {
    const at::Tensor raw = frame + 0.02 * at::randn(frame.sizes());
    const at::Tensor expected = given_clamped.push(source, raw.clamp(0, 1));
    const at::Tensor found = given_raw.push(source, raw);
    raw.zero_();
    EXPECT_TRUE(found.equal(expected)) << t;
  }
}

TEST(Stabiliser, GoesOnFromItsState) {
  const at::Tensor scene = blotches(kCols);
  const auto source = [&] { return with_noise(source_of_picture(scene), 0.005); };
  Stabiliser whole(4);
  for (int t = 0; t < 3; ++t) whole.push(source(), with_noise(scene, 0.02));
  Stabiliser resumed(4);
  resumed.restore({whole.history().source.clone(), whole.history().output.clone()});
  for (int t = 0; t < 3; ++t) {
    const at::Tensor small = source(), frame = with_noise(scene, 0.02);
    EXPECT_TRUE(at::equal(resumed.push(small, frame), whole.push(small, frame)));
  }
}

}  // namespace
}  // namespace oasis::infer
