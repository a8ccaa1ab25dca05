// A small case of scripts/measure_stabiliser: the default output against the clean original.
#include <gtest/gtest.h>
#include <torch/types.h>

#include <cmath>
#include <cstdint>
#include <vector>

#include "infer/stabiliser.h"
#include "noise_video.h"
#include "oasis/media/video_reader.h"
#include "support/paths.h"

namespace oasis::infer {
namespace {

class Faithful : public ::testing::Test {
 protected:
  static constexpr std::int64_t kFrames = 10, kHeight = 192, kWidth = 256;

  /// Frames are `[N, 3, H, W]` in [0, 1]. The original is a pan over a real frame, so that its flow
  /// is known: one pixel to the left.
  static at::Tensor original() {
    media::Frame frame;
    EXPECT_TRUE(media::VideoReader::open(test::source_dir() + "/samples/sample.mp4")->next(frame));
    const at::Tensor image = at::tensor(frame.rgb).view({3, frame.height, frame.width}).clamp(0, 1);
    std::vector<at::Tensor> frames(kFrames);
    std::int64_t left = 0;
    for (at::Tensor& each : frames) each = image.narrow(1, 24, kHeight).narrow(2, left++, kWidth);
    return at::stack(frames);
  }

  static at::Tensor degraded(const at::Tensor& frames, double noise) {
    at::manual_seed(1);
    const at::Tensor small =
        at::_upsample_bicubic2d_aa(frames, {kHeight / 4, kWidth / 4}, /*align_corners=*/false);
    return (255 * small + noise * at::randn_like(small)).round().clamp(0, 255) / 255;
  }

  static at::Tensor upscaled(const at::Tensor& frames, bool stabilise) {
    std::vector<media::Frame> video;
    for (const at::Tensor& pixels : frames.contiguous().unbind(0)) {
      media::Frame& frame = video.emplace_back();
      frame.resize(kWidth / 4, kHeight / 4);
      frame.pts = static_cast<std::int64_t>(video.size());
      std::copy_n(pixels.const_data_ptr<float>(), frame.rgb.size(), frame.rgb.data());
    }
    SceneSettings options;
    options.stabilise = stabilise;
    UpscaleSettings settings;
    settings.source_colors = true;
    const auto model = model::load_clip_model(test::source_dir() + "/models/oasis-student", {});
    std::vector<at::Tensor> outputs;
    for (const media::Frame& frame : upscale_video(*model, video, options, nullptr, settings)) {
      outputs.push_back(at::tensor(frame.rgb).view({3, kHeight, kWidth}));
    }
    return at::stack(outputs);
  }

  static double psnr(const at::Tensor& a, const at::Tensor& b) {
    return -10 * std::log10((a - b).square().mean().item<double>());
  }

  /// Returns SSIM over windows of 8x8 pixels.
  static double ssim(const at::Tensor& a, const at::Tensor& b) {
    const auto mean = [](const at::Tensor& x) { return at::avg_pool2d(x, 8); };
    const at::Tensor products = mean(a) * mean(b), squares = mean(a).square() + mean(b).square();
    return ((2 * products + 1e-4) * (2 * (mean(a * b) - products) + 9e-4) /
            ((squares + 1e-4) * (mean(a * a + b * b) - squares + 9e-4)))
        .mean()
        .item<double>();
  }

  static double flicker(const at::Tensor& error) {
    const at::Tensor before = error.slice(0, 0, -1).slice(3, 1),
                     after = error.slice(0, 1).slice(3, 0, -1);
    return (after - before).square().mean().item<double>();
  }

  static double edges(const at::Tensor& frames) {
    const at::Tensor luma = frames.mean(1);
    return at::hypot(luma.diff(1, 1).slice(2, 0, -1), luma.diff(1, 2).slice(1, 0, -1))
        .mean()
        .item<double>();
  }
};

TEST_F(Faithful, TheDefaultIsNearerToTheOriginalThanTheNetworkAlone) {
  const at::Tensor truth = original();
  for (const double noise : {0.0, 10.0}) {
    SCOPED_TRACE(noise);
    const at::Tensor input = degraded(truth, noise);
    const at::Tensor plain = upscaled(input, false), stabilised = upscaled(input, true);
    EXPECT_GE(psnr(stabilised, truth), psnr(plain, truth) + (noise > 0 ? 0.5 : -0.05));
    EXPECT_GE(ssim(stabilised, truth), ssim(plain, truth) + (noise > 0 ? 0.05 : -0.001));
    EXPECT_LE(flicker(stabilised - truth), (noise > 0 ? 0.5 : 1) * flicker(plain - truth));
    EXPECT_GE(edges(stabilised), 0.9 * std::min(edges(plain), edges(truth)));
  }
}

TEST_F(Faithful, RoundingInTheNetworkIsNotAmplified) {
  const at::Tensor input = degraded(original(), 10), plain = upscaled(input, false);
  Stabiliser exact(4), rounded(4);
  double largest = 0;
  for (std::int64_t step = 0; step < 4 * kFrames; ++step) {
    const std::int64_t t = step / kFrames % 2 == 0 ? step % kFrames : kFrames - 1 - step % kFrames;
    const at::Tensor other = plain[t] + 1e-6 * at::randn_like(plain[t]);
    const at::Tensor difference = exact.push(input[t], plain[t]) - rounded.push(input[t], other);
    largest = std::max(largest, 255 * difference.abs().max().item<double>());
  }
  EXPECT_LT(largest, 0.1) << "code values";
}

}  // namespace
}  // namespace oasis::infer
