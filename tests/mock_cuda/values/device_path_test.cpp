#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <vector>

#include "flashvsr/published_folder.h"
#include "infer/frame_transfer.h"
#include "infer/nano_model.h"
#include "infer/nearest_model.h"
#include "infer/noise_video.h"
#include "infer/stabiliser.h"
#include "mocked_gpu.h"
#include "model/flashvsr/flashvsr.h"
#include "oasis/core/error.h"
#include "support/paths.h"

// Tests properties of frame processing on a GPU that the programs' output does not reveal.

namespace oasis::infer {
namespace {

std::unique_ptr<model::OasisModel> load_nano() {
  static const NanoModels models;
  return model::OasisModel::load(models.random(), {test::mocked_gpu()});
}

/// Expects that the model's thread waits for the GPU only during a scene's first frames, which set
/// up the data that depends only on the frame size.
void expect_no_waits(model::ClipModel& network, const SceneSettings& settings) {
  const c10::InferenceMode no_gradients;
  const auto model = make_scene_model(network, settings);
  const auto frame = torch::rand({3, 18, 37}).to(model->device());
  model->begin({});
  std::size_t finished = 0;
  const auto push = [&](int frames) {
    // Each frame is cloned, so that it does not count as a repeat.
    for (int i = 0; i < frames; ++i) finished += model->push(frame.clone()).size();
  };
  push(5);
  const std::int64_t before = test::gpu_waits();
  push(6);
  EXPECT_GE(finished, 9U);
  EXPECT_EQ(test::gpu_waits(), before);
}

TEST(GpuPath, TheModelsThreadNeverWaits) {
  const auto network = load_nano();
  for (const Size tile : {Size{}, Size{24, 16}}) expect_no_waits(*network, settings_of(5, 2, tile));
}

TEST(GpuPath, AModelEndsWithoutGoingToTheHost) {
  auto network = load_nano();
  const std::int64_t before = test::gpu_waits();
  network.reset();
  EXPECT_EQ(test::gpu_waits(), before);
}

TEST(GpuPath, NothingWaitsForTheMotionOfFrames) {
  const auto shipped = std::filesystem::path(test::source_dir()) / "models" / "oasis-tiny";
  expect_no_waits(*model::OasisModel::load(shipped, {test::mocked_gpu()}), settings_of(5, 2, {}));
}

TEST(GpuPath, FlashVsrWaitsOnlyForItsListsOfBlocks) {
  const flashvsr::testing::PublishedFolder published;
  const auto network =
      flashvsr::FlashVsr::load(published.converted("plus-turbo"), {test::mocked_gpu()});
  const auto model = make_scene_model(*network, {});
  model->begin({});
  const auto frame = torch::rand({3, 9, 13}).to(model->device());
  std::size_t finished = 0;
  const auto push = [&](int frames) {
    for (int i = 0; i < frames; ++i) finished += model->push(frame).size();
  };
  push(49);  // until the caches are full
  const std::int64_t before = test::gpu_waits();
  push(16);
  EXPECT_EQ(finished, 61U);
  // In fp32, attention uses LibTorch's operators, for which the host reads a list from the GPU once
  // per layer.
  EXPECT_EQ(test::gpu_waits() - before, network->settings().dit.layers);
}

TEST(GpuPath, StabilisesAsTheCpuDoes) {
  torch::manual_seed(3);
  const at::Tensor source = 0.3 + 0.4 * at::rand({3, 24, 32});
  Stabiliser on_cpu(4), on_device(4);
  for (int t = 0; t < 3; ++t) {
    const at::Tensor upscaled = NearestModel::enlarge(source) + 0.02 * at::randn({3, 96, 128});
    const c10::Device device = test::mocked_gpu();
    const at::Tensor result = on_device.push(source.to(device), upscaled.to(device)).cpu();
    // CPU and GPU estimate the flow differently, so they agree only to within one code value.
    EXPECT_LT((result - on_cpu.push(source, upscaled)).abs().max().item<double>(), 1.0 / 255) << t;
  }
}

TEST(GpuPath, ChangedAreasAreNotSought) {
  const c10::InferenceMode no_gradients;
  NearestModel network;
  network.place = test::mocked_gpu();
  network.frames_alone = true;
  const auto model = make_scene_model(network, {});
  const at::Tensor frame = torch::rand({3, 18, 37}).to(model->device());
  model->begin({});
  const std::int64_t before = test::gpu_waits();
  for (int i = 0; i < 3; ++i) model->push(frame.clone());
  EXPECT_EQ(test::gpu_waits(), before);
  EXPECT_EQ(network.calls, 3);
}

TEST(GpuPath, AChecksumThatIsNotFiniteStopsTheWriter) {
  const at::Tensor frame = at::zeros({3, 2, 2}).to(test::mocked_gpu());
  const std::optional<media::YuvLayout> rgb, yuv = media::YuvLayout{.width = 2, .height = 2};
  for (const auto& layout : {rgb, yuv}) {
    FrameTransfer transfer(frame.device(), layout);
    const at::Tensor finite = frame.sum(), damaged = finite + std::nan("");
    EXPECT_NO_THROW(transfer.download(frame, finite).wait());
    EXPECT_THROW(transfer.download(frame, damaged).wait(), Error);
  }
}

TEST(GpuPath, StagesAreTimedByEvents) {
  UpscaleReport report;
  upscale_video(*load_nano(), noise_video(5, 24, 16), settings_of(5, 2, {}), &report);
  EXPECT_GT(report.times.dit, 0);
  EXPECT_GE(report.times.model, report.times.dit);
}

}  // namespace
}  // namespace oasis::infer
