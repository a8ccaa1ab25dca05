#include <gtest/gtest.h>
#include <torch/types.h>

#include <cstdint>
#include <filesystem>

#include "../model/tiny_weights.h"
#include "noise_video.h"
#include "support/folder_test.h"

namespace oasis::infer {
namespace {

class WeightFileTiles : public test::FolderTest {
 protected:
  /// Upscales a frame of odd size whole and in tiles, and compares both with the bare network.
  /// Tiling may change a pixel by at most `largest`.
  static void expect_no_seams(const std::filesystem::path& file, std::int64_t scale,
                              double largest) {
    const auto network = model::load_clip_model(file, {});
    const auto video = noise_video(1, 117, 75);
    const at::Tensor clip = at::tensor(video[0].rgb).view({1, 3, 1, 75, 117}) * 2 - 1;
    const at::Tensor expected = ((network->upscale(clip) + 1) / 2).clamp(0, 1).flatten();
    for (const Size tile : {Size{}, Size{71, 69}}) {
      UpscaleReport report;
      const auto frames = upscale_video(*network, video, settings_of(1, 0, tile), &report);
      ASSERT_EQ(report.output, (Size{117 * scale, 75 * scale}));
      EXPECT_EQ(report.tiles > 1, tile != Size{});
      const at::Tensor error = (at::tensor(frames.at(0).rgb) - expected).abs();
      EXPECT_LT(error.max().item<double>(), tile == Size{} ? 1e-5 : largest) << "x" << scale;
      EXPECT_LT(error.mean().item<double>(), 0.5 / 255) << "x" << scale;
    }
  }
};

TEST_F(WeightFileTiles, OfCompactLeaveNoSeams) {
  for (const std::int64_t scale : {1, 2}) {
    expect_no_seams(test::write_tiny_compact(folder_ / "net.safetensors", scale), scale, 1.0 / 255);
  }
}

TEST_F(WeightFileTiles, KeepThePhaseAndThePaddingOfUnshuffledPixels) {
  for (const std::int64_t scale : {1, 2}) {
    const auto shapes = realesrgan::rrdb_shapes({.network = "rrdb",
                                                 .channels = 8,
                                                 .depth = 1,
                                                 .growth = 4,
                                                 .doublings = 2,
                                                 .unshuffle = 4 / scale});
    auto weights = test::random_weights(shapes, 0.8, 1);
    weights["conv_last.bias"].fill_(0.5);
    checkpoint::write_safetensors(folder_ / "net.safetensors", weights);
    // The tolerance is wide because a random network weights distant pixels as much as near ones,
    // even beyond the tile overlap.
    expect_no_seams(folder_ / "net.safetensors", scale, 8.0 / 255);
  }
}

}  // namespace
}  // namespace oasis::infer
