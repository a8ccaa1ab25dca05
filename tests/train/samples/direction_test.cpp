// Flips and transposes keep the direction of a degradation, in fresh and in packed samples.
#ifdef OASIS_WITH_MEDIA
#include <ATen/Functions.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "checkpoint/safetensors.h"
#include "support/folder_test.h"
#include "train/packing/write_packed.h"
#include "train/samples/training_samples.h"

namespace oasis::train {
namespace {

class Direction : public test::FolderTest {
 protected:
  Direction() {
    // The clip is too short for the extra frames, so its last frame is repeated. Its regions are
    // wider than they are high.
    make_clip("noise.mkv",
              "-f lavfi -i color=gray:s=128x80,format=gbrp,noise=alls=100 -frames:v 2 -c:v ffv1");
    write_file("horizontal.yaml",
               "degradation:\n  pipeline:\n"
               "    - {op: blur, kernel_size: [21], types: {aniso: 1}, sigma_x: {range: [8, 8]},\n"
               "       sigma_y: {range: [0.2, 0.2]}, theta: {range: [0, 0]}}\n"
               "    - {op: resize_to_target}\n");
    write_file(
        "c.yaml",
        "network: {layers: 1}\nloss: {lpips: off, warp: off}\ntrain: {steps: 1}\n"
        "data: {frames: 2, width: 64, height: 64, extra_frames: 1, shrink: 0, turn: true}\n");
  }

  TrainConfig load(const std::string& data, const std::string& setting = "seed=0") const {
    return load_train_config(
        folder_ / "c.yaml",
        {"output=" + (folder_ / "run").string(), "data.train=" + (folder_ / data).string(),
         "degradation=" + (folder_ / "horizontal.yaml").string(), setting},
        ConfigUse::data);
  }

  static bool is_blurred_horizontally(const data::TrainingSample& sample) {
    const auto change = [&](int dim) { return sample.lq.diff(1, dim).abs().mean().item<float>(); };
    return change(-1) < change(-2) / 2;
  }

  int count_horizontal(const std::string& data) const {
    const auto source = make_source(load(data));
    int count = 0;
    for (std::uint64_t uid = 0; uid < kSamples; ++uid) {
      count += is_blurred_horizontally(source->sample(uid)) ? 1 : 0;
    }
    return count;
  }

  static constexpr int kSamples = 24;
};

TEST_F(Direction, TheClipIsOrientedAsBeforeButTheBlurIsNot) {
  const auto blurred = make_source(load("noise.mkv"));
  const auto plain = make_source(load("noise.mkv", "degradation=bicubic"));
  for (std::uint64_t uid = 0; uid < kSamples; ++uid) {
    const data::TrainingSample sample = blurred->sample(uid);
    EXPECT_TRUE(is_blurred_horizontally(sample)) << uid;
    EXPECT_TRUE(at::equal(sample.hq, plain->sample(uid).hq)) << uid;
    // LQ shows the same place as HQ.
    const at::Tensor small = at::avg_pool2d(at::avg_pool2d(sample.hq, {1, 17}, 1, {0, 8}), 4);
    EXPECT_GT(at::stack({small.flatten(), sample.lq.flatten()}).corrcoef()[0][1].item<float>(), 0.3)
        << uid;
  }
  for (const auto& sample : blurred->samples_of_block(0, {1, 2, 3, 4, 5, 6, 7, 8})) {
    EXPECT_TRUE(is_blurred_horizontally(sample)) << sample.uid;
  }
}

TEST_F(Direction, PackedSamplesAreNotReoriented) {
  write_packed(folder_ / "packed", load("noise.mkv"), 4);
  write_packed(folder_ / "repacked", load("packed", "degradation=bicubic"), 4);
  EXPECT_EQ(count_horizontal("repacked"), kSamples);

  // Shards of earlier releases have no marks, but their record names the degradation.
  const auto shard = checkpoint::read_safetensors(folder_ / "packed/samples-000000.safetensors");
  create_directory(folder_ / "unmarked");
  checkpoint::write_safetensors(folder_ / "unmarked/samples-000000.safetensors", shard.tensors());
  EXPECT_LT(count_horizontal("unmarked"), kSamples);
  copy_file(folder_ / "packed/samples.json", folder_ / "unmarked/samples.json");
  EXPECT_EQ(count_horizontal("unmarked"), kSamples);
}

}  // namespace
}  // namespace oasis::train
#endif  // OASIS_WITH_MEDIA
