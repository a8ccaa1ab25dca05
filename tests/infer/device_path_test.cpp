#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <vector>

#include "../flashvsr/published_folder.h"
#include "fake_device.h"
#include "infer/stabiliser.h"
#include "model/flashvsr/flashvsr.h"
#include "nano_model.h"
#include "nearest_model.h"
#include "noise_video.h"

// The way of frames beside a GPU, on a device that stands in for one.

namespace oasis::infer {
namespace {

constexpr float kStep = 1.0F / (1 << 14);  // of a frame's values on their way

/// With global heads alone: the others have kernels for real devices only.
std::unique_ptr<model::OasisModel> load(const std::filesystem::path& folder, c10::Device device) {
  const auto copy = std::filesystem::path(::testing::TempDir()) / "oasis-device-path";
  std::filesystem::remove_all(copy);
  std::filesystem::copy(folder, copy);
  std::filesystem::remove(copy / "head_map.yaml");
  auto model = model::OasisModel::load(copy, {device});
  std::filesystem::remove_all(copy);
  return model;
}

/// Expects that only the scene's first frames, which make what depends on the size alone, make the
/// model's thread wait.
void expect_no_waits(model::ClipModel& network, const SceneSettings& settings) {
  const c10::InferenceMode no_gradients;
  const auto model = make_scene_model(network, settings);
  const auto frame = torch::rand({3, 18, 37}).to(model->device());
  model->begin({});
  std::size_t finished = 0;
  const auto push = [&](int frames) {
    for (int i = 0; i < frames; ++i) finished += model->push(frame.clone()).size();  // no repeats
  };
  push(5);
  const std::int64_t before = fake_device::waits;
  push(6);
  EXPECT_GE(finished, 9U);
  EXPECT_EQ(fake_device::waits, before);
}

TEST(DevicePath, TheModelsThreadNeverWaits) {
  const NanoModels models;
  const auto network = load(models.random(), fake_device::device());
  for (const Size tile : {Size{}, Size{24, 16}}) expect_no_waits(*network, settings_of(5, 2, tile));
}

TEST(DevicePath, AModelEndsWithoutGoingToTheHost) {
  const NanoModels models;
  auto network = load(models.random(), fake_device::device());
  const std::int64_t before = fake_device::waits;
  network.reset();
  EXPECT_EQ(fake_device::waits, before);
}

TEST(DevicePath, NothingWaitsForTheMotionOfFrames) {
  const auto shipped = std::filesystem::path(OASIS_SOURCE_DIR) / "models" / "oasis-tiny";
  expect_no_waits(*load(shipped, fake_device::device()), settings_of(5, 2, {}));
}

TEST(DevicePath, OnlyTheHostsAttentionMakesFlashVsrWait) {
  const flashvsr::testing::PublishedFolder published;
  const auto network =
      flashvsr::FlashVsr::load(published.converted("plus-turbo"), {fake_device::device()});
  const auto model = make_scene_model(*network, {});
  model->begin({});
  const auto frame = torch::rand({3, 18, 37}).to(model->device());
  std::size_t finished = 0;
  const auto push = [&](int frames) {
    for (int i = 0; i < frames; ++i) finished += model->push(frame).size();
  };
  push(49);  // until the caches are full
  const std::int64_t before = fake_device::waits;
  push(16);
  EXPECT_EQ(finished, 61U);
  // It stands in for the GPU's, and reads the lists of blocks of each layer.
  EXPECT_EQ(fake_device::waits - before, network->settings().dit.layers);
}

void expect_same_frames(const std::vector<media::Frame>& result,
                        const std::vector<media::Frame>& expected, float tolerance = 8 * kStep) {
  ASSERT_EQ(result.size(), expected.size());
  for (std::size_t i = 0; i < result.size(); ++i) {
    ASSERT_EQ(result[i].pts, expected[i].pts);
    ASSERT_EQ(result[i].rgb.size(), expected[i].rgb.size());
    float worst = 0;
    for (std::size_t j = 0; j < result[i].rgb.size(); ++j) {
      worst = std::max(worst, std::abs(result[i].rgb[j] - expected[i].rgb[j]));
    }
    EXPECT_LT(worst, tolerance) << "frame " << i;
  }
}

TEST(DevicePath, GivesTheFramesOfTheCpu) {
  const auto video = noise_video(11, 37, 26);
  const auto scene = settings_of(5, 2, {24, 24});
  UpscaleSettings settings;
  settings.output = {120, 80};
  settings.strength = 0.7;
  const NanoModels models;
  const auto expected =
      upscale_video(*load(models.random(), at::kCPU), video, scene, nullptr, settings);
  const auto network = load(models.random(), fake_device::device());
  UpscaleReport report;
  const auto result = upscale_video(*network, video, scene, &report, settings);
  EXPECT_GT(report.times.dit, 0);
  EXPECT_GE(report.times.model, report.times.dit);
  expect_same_frames(result, expected);
}

TEST(DevicePath, StabilisesAsTheCpuDoes) {
  torch::manual_seed(3);
  const at::Tensor source = 0.3 + 0.4 * at::rand({3, 24, 32});
  Stabiliser on_cpu(4), on_device(4);
  for (int t = 0; t < 3; ++t) {
    const at::Tensor upscaled = NearestModel::enlarge(source) + 0.02 * at::randn({3, 96, 128});
    const c10::Device device = fake_device::device();
    const at::Tensor result = on_device.push(source.to(device), upscaled.to(device)).cpu();
    // The two estimate the flow differently, so they agree to a code value only.
    EXPECT_LT((result - on_cpu.push(source, upscaled)).abs().max().item<double>(), 1.0 / 255) << t;
  }
}

TEST(DevicePath, LeavesTheFirstOfTwoDevicesAlone) {
  const NanoModels models;
  const auto network = load(models.random(), fake_device::device());
  const std::int64_t before = fake_device::strays;
  UpscaleReport report;  // its times take events of the device
  upscale_video(*network, noise_video(11, 37, 26), settings_of(5, 2, {24, 24}), &report);
  EXPECT_EQ(fake_device::strays, before);
  at::empty({1}, at::TensorOptions(fake_device::kType));
  EXPECT_EQ(fake_device::strays, before + 1);
}

TEST(DevicePath, GivesTheHdrOfTheCpu) {
  auto video = noise_video(5, 24, 16);
  for (media::Frame& frame : video) {
    for (float& value : frame.rgb) value = 2.4F * value - 0.6F;  // beyond black and white too
  }
  for (const int transfer : {16, 18}) {
    for (const bool to_sdr : {false, true}) {
      UpscaleSettings settings;
      settings.color.transfer = transfer;
      settings.color.primaries = 9;
      settings.to_sdr = to_sdr;
      settings.source_colors = true;
      NearestModel network;
      const auto expected = upscale_video(network, video, settings_of(5, 2, {}), nullptr, settings);
      network.place = fake_device::device();
      // Ordinary video rises steeply at black, where a step of HDR becomes several.
      expect_same_frames(upscale_video(network, video, settings_of(5, 2, {}), nullptr, settings),
                         expected, to_sdr ? 1.0F / 255 : 8 * kStep);
    }
  }
}

}  // namespace
}  // namespace oasis::infer
