// With default options, a change in the source must appear in the same frame of the output.
#include <gtest/gtest.h>
#include <torch/types.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <functional>
#include <random>
#include <vector>

#include "noise_video.h"
#include "oasis/media/video_reader.h"
#include "support/paths.h"

namespace oasis::infer {
namespace {

class NoGhosts : public ::testing::Test {
 protected:
  static constexpr std::int64_t kHeight = 48, kWidth = 80;
  using Scene = std::function<at::Tensor(std::int64_t frame)>;

  static at::Tensor tensor_of(const media::Frame& frame) {
    return at::tensor(frame.rgb).view({3, frame.height, frame.width});
  }

  /// A crop of the first frames of the sample clip.
  std::vector<at::Tensor> footage(std::size_t count) {
    const auto reader = media::VideoReader::open(test::source_dir() + "/samples/sample.mp4");
    const std::int64_t top = between(0, reader->info().height - kHeight);
    const std::int64_t left = between(0, reader->info().width - kWidth);
    std::vector<at::Tensor> frames;
    for (media::Frame frame; frames.size() < count && reader->next(frame);) {
      frames.push_back(tensor_of(frame).narrow(1, top, kHeight).narrow(2, left, kWidth).clone());
    }
    EXPECT_EQ(frames.size(), count);
    return frames;
  }

  std::int64_t between(std::int64_t least, std::int64_t most) {
    return least + static_cast<std::int64_t>(random_()) % (most - least + 1);
  }

  /// Returns a `[1, H, W]` mask of lines of text. Each glyph is a random seven-segment pattern.
  at::Tensor text(std::int64_t top, std::int64_t lines) {
    at::Tensor mask = at::zeros({1, kHeight, kWidth});
    for (std::int64_t y = top; y < top + 12 * lines; y += 12) {
      for (std::int64_t x = between(2, 8); x + 5 < kWidth; x += 7) {
        for (std::int64_t i = 0; i < 7; ++i) {
          if (between(0, 2) == 0) continue;
          if (i < 3) {
            mask.narrow(1, y + 4 * i, 1).narrow(2, x, 5).fill_(1);
          } else {
            mask.narrow(1, y + 4 * (i % 2), 5).narrow(2, x + 4 * (i / 5), 1).fill_(1);
          }
        }
      }
    }
    return mask;
  }

  /// Returns a mask of `count` vertical streaks of `length` pixels.
  at::Tensor particles(std::int64_t count, std::int64_t length) {
    at::Tensor mask = at::zeros({1, kHeight, kWidth});
    for (std::int64_t i = 0; i < count; ++i) {
      const std::int64_t top = between(0, kHeight - length);
      mask.narrow(1, top, length).select(2, between(0, kWidth - 1)).fill_(1);
    }
    return mask;
  }

  static at::Tensor painted(const at::Tensor& frame, const at::Tensor& mask, double level) {
    return frame + mask * (level - frame);
  }

  struct Outputs {
    std::vector<at::Tensor> source, stabilised, plain;
  };

  /// Upscales an 8-bit scene with `oasis-student`, with default options and with `--no-stabilise`.
  static Outputs upscaled(const Scene& scene, std::int64_t frames) {
    static const auto model =
        model::load_clip_model(test::source_dir() + "/models/oasis-student", {});
    Outputs outputs;
    std::vector<media::Frame> video(static_cast<std::size_t>(frames));
    for (media::Frame& frame : video) {
      frame.resize(kWidth, kHeight);
      frame.pts = static_cast<std::int64_t>(outputs.source.size());
      outputs.source.push_back(((scene(frame.pts).clamp(0, 1) * 255).round() / 255).contiguous());
      std::copy_n(outputs.source.back().data_ptr<float>(), frame.rgb.size(), frame.rgb.data());
    }
    UpscaleSettings settings;
    settings.source_colors = true;
    for (const bool stabilise : {true, false}) {
      SceneSettings options;
      options.stabilise = stabilise;
      for (const media::Frame& frame : upscale_video(*model, video, options, nullptr, settings)) {
        (stabilise ? outputs.stabilised : outputs.plain).push_back(tensor_of(frame));
      }
    }
    return outputs;
  }

  /// PSNR of an output, scaled down, against its source; at most 40 dB.
  static double fidelity(const at::Tensor& output, const at::Tensor& source) {
    const auto error = (at::avg_pool2d(output, {4, 4}) - source).square().mean().item<double>();
    return -10 * std::log10(std::max(error, 1e-4));
  }

  static void expect_faithful(const Outputs& outputs) {
    for (std::size_t i = 0; i < outputs.source.size(); ++i) {
      EXPECT_GE(fidelity(outputs.stabilised[i], outputs.source[i]),
                fidelity(outputs.plain[i], outputs.source[i]) - 2)
          << "frame " << i;
    }
  }

  /// Returns the largest difference between a frame's stabilised and plain outputs, in 8-bit code
  /// values.
  static double trace(const Outputs& outputs, std::size_t frame) {
    return 255 * (outputs.stabilised[frame] - outputs.plain[frame]).abs().max().item<double>();
  }

  std::mt19937 random_{1};
};

TEST_F(NoGhosts, RandomOverlaysOnFootage) {
  for (unsigned seed = 1; seed <= 6; ++seed) {
    SCOPED_TRACE(seed);
    random_.seed(seed);
    const auto frames = footage(12);
    const bool frozen = seed % 2 == 0;  // With a still background, unchanged areas are reused.
    const std::int64_t shown = between(2, 5), scroll = between(0, 2), fade_from = between(3, 9);
    const std::int64_t drops = between(0, 60), length = between(1, 6);
    const double ink = 0.25 * static_cast<double>(between(0, 4));
    const double opacity = 0.1 * static_cast<double>(between(2, 10));
    const double fade = 0.02 * static_cast<double>(between(1, 10));
    at::Tensor words;
    const auto scene = [&](std::int64_t t) {
      if (t % shown == 0) words = text(between(0, 20), 2);
      at::Tensor frame = frames[frozen ? 0 : static_cast<std::size_t>(t)];
      frame = painted(frame, opacity * words.roll(-scroll * t, 1), ink);
      frame = painted(frame, 0.5 * opacity * particles(drops, length), 1);
      return frame * (1 - fade * static_cast<double>(std::max<std::int64_t>(0, t - fade_from)));
    };
    expect_faithful(upscaled(scene, 12));
  }
}

TEST_F(NoGhosts, ASubtitleReplacesTheLastOne) {
  const at::Tensor available = 0.6 * footage(1)[0], first = text(36, 1), second = text(36, 1);
  expect_faithful(
      upscaled([&](std::int64_t t) { return painted(available, t < 3 ? first : second, 1); }, 5));
}

TEST_F(NoGhosts, CreditsLeaveTheBackgroundInPlace) {
  const at::Tensor available = 0.6 * footage(1)[0], credits = text(0, 4);
  expect_faithful(
      upscaled([&](std::int64_t t) { return painted(available, credits.roll(-2 * t, 1), 1); }, 10));
}

TEST_F(NoGhosts, RainStaysRain) {
  const at::Tensor available = 0.6 * footage(1)[0];
  expect_faithful(upscaled([&](std::int64_t) { return available + 0.2 * particles(15, 8); }, 8));
}

TEST_F(NoGhosts, ASlideShowsNothingOfTheLastOne) {
  const at::Tensor white = at::ones({3, kHeight, kWidth});
  const at::Tensor first = text(20, 1), second = text(20, 1);
  for (const double ink : {0.33, 0.94}) {
    const Outputs outputs =
        upscaled([&](std::int64_t t) { return painted(white, t < 2 ? first : second, ink); }, 5);
    expect_faithful(outputs);
    const at::Tensor erased = (first > second).repeat_interleave(4, 1).repeat_interleave(4, 2);
    const at::Tensor remains = (outputs.stabilised[4] - outputs.plain[4]).abs() * erased;
    EXPECT_LT(255 * remains.max().item<double>(), 3) << ink;
  }
}

TEST_F(NoGhosts, NothingRemainsOfAFadeToBlack) {
  const at::Tensor title = text(20, 1).expand({3, -1, -1});
  for (const double step : {32.0, 2.0}) {  // code values per frame
    const auto scene = [&](std::int64_t t) {
      return title * (step * static_cast<double>(8 - t) / 255);
    };
    EXPECT_LT(trace(upscaled(scene, 11), 10), 3) << step;
  }
}

// The star is too faint and small to be detected in camera noise, but this source has no noise.
TEST_F(NoGhosts, AFaintStarAppearsAtOnce) {
  const at::Tensor night = at::full({3, kHeight, kWidth}, 0.1), star = particles(1, 1);
  const Outputs outputs =
      upscaled([&](std::int64_t t) { return t < 2 ? night : night + star * 20 / 255; }, 3);
  EXPECT_LT(trace(outputs, 2), 3);
}

}  // namespace
}  // namespace oasis::infer
