#include "infer/clip_line.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "model/model_copies.h"
#include "nearest_model.h"
#include "noise_video.h"
#include "support/waiting.h"

namespace oasis::infer {
namespace {

/// A mock model on one device, which can wait for other devices and can fail permanently.
struct SharedNearestModel final : NearestModel {
  at::Tensor upscale(const at::Tensor& lq) override {
    thread = std::this_thread::get_id();
    ++begun;
    if (may_work && !test::eventually(may_work)) {
      ADD_FAILURE() << "the other devices get no work while this one is busy";
      may_work = nullptr;
    }
    failed = calls >= lasts;
    if (failed) throw std::runtime_error("fell off the bus\nframe #0: ...");
    return NearestModel::upscale(lq);
  }

  std::function<bool()> may_work;  ///< Each clip blocks until this returns true.
  std::atomic<int> begun = 0;      ///< The number of clips started.
  std::atomic<bool> failed = false;
  int lasts = 1'000'000;   ///< The number of clips that succeed before the device fails.
  std::thread::id thread;  ///< The thread that last called `upscale`.
};

/// `count` mock devices, combined into one `ModelCopies`.
struct Devices {
  explicit Devices(int count, bool frames_alone = false) {
    std::vector<std::unique_ptr<model::ClipModel>> owned;
    for (int i = 0; i < count; ++i) {
      auto copy = std::make_unique<SharedNearestModel>();
      copy->frames_alone = frames_alone;
      models.push_back(copy.get());
      owned.push_back(std::move(copy));
    }
    together = std::make_unique<model::ModelCopies>(std::move(owned));
  }

  std::vector<SharedNearestModel*> models;
  std::unique_ptr<model::ModelCopies> together;
};

/// Returns three scenes, one of which is exactly one chunk long. One frame is repeated.
std::vector<media::Frame> three_scenes() {
  auto video = noise_video(31, 32, 24);
  const auto brighten = [&](std::size_t from, std::size_t to, float value) {
    for (std::size_t i = from; i < to; ++i) {
      for (float& sample : video[i].rgb) sample = value + sample / 8;
    }
  };
  brighten(0, 14, 0.0F);
  brighten(14, 19, 0.8F);
  brighten(19, 31, 0.1F);
  video[5].rgb = video[4].rgb;
  return video;
}

void expect_equal(const std::vector<media::Frame>& made, const std::vector<media::Frame>& wanted) {
  ASSERT_EQ(made.size(), wanted.size());
  for (std::size_t i = 0; i < made.size(); ++i) {
    EXPECT_EQ(made[i].pts, wanted[i].pts) << i;
    EXPECT_TRUE(made[i].rgb == wanted[i].rgb) << "frame " << i;
  }
}

/// Limits LibTorch to one thread per device, so that the devices do not wait for each other.
class ClipLines : public testing::Test {
 protected:
  void SetUp() override { at::set_num_threads(1); }
  void TearDown() override { at::set_num_threads(threads_); }

 private:
  int threads_ = at::get_num_threads();
};

TEST_F(ClipLines, DevicesMakeTheFramesOfOne) {
  const auto video = three_scenes();
  for (const bool frames_alone : {false, true}) {
    for (const std::int64_t skip : {0, 7, 16}) {
      const auto scene = settings_of(5, 2, {16, 16});
      UpscaleSettings settings;
      settings.skip = skip;
      // Skipping frames with a per-frame model needs the parts of an interrupted run.
      if (frames_alone && skip > 0) continue;
      UpscaleReport alone, shared;
      const auto wanted =
          upscale_video(*Devices(1, frames_alone).together, video, scene, &alone, settings);
      EXPECT_EQ(wanted.size(), video.size() - static_cast<std::size_t>(skip));
      EXPECT_EQ(alone.scene_cuts, 2);
      for (const int count : {2, 3}) {
        Devices devices(count, frames_alone);
        // Each device waits until all have started, because one could otherwise take every clip.
        for (auto* model : devices.models) {
          model->may_work = [&] {
            return std::ranges::all_of(devices.models, [](auto* each) { return each->begun > 0; });
          };
        }
        expect_equal(upscale_video(*devices.together, video, scene, &shared, settings), wanted);
        EXPECT_EQ(shared.chunks, alone.chunks);
        for (const auto* model : devices.models) EXPECT_GT(model->calls, 0);
      }
    }
  }
}

TEST_F(ClipLines, AModelAheadOfItsCallerMakesTheSameFrames) {
  at::set_num_threads(2);
  const auto video = three_scenes();
  auto scene = settings_of(1, 0, {16, 16});
  Devices with_caller(1, true), beside(1, true);
  const auto wanted = upscale_video(*with_caller.together, video, scene);
  EXPECT_EQ(with_caller.models[0]->thread, std::this_thread::get_id());
  scene.ahead = true;
  expect_equal(upscale_video(*beside.together, video, scene), wanted);
  EXPECT_NE(beside.models[0]->thread, std::this_thread::get_id());
  beside.models[0]->lasts = beside.models[0]->calls + 3;
  EXPECT_THROW(upscale_video(*beside.together, video, scene), std::runtime_error);
}

TEST_F(ClipLines, AFastDeviceMakesMore) {
  Devices devices(2, true);
  const std::atomic<int>&slow = devices.models[0]->begun, &fast = devices.models[1]->begun;
  devices.models[0]->may_work = [&] { return fast >= 3 * slow || fast + slow == 40; };
  upscale_video(*devices.together, noise_video(40, 16, 16), settings_of(1, 0, {0, 0}));
  EXPECT_EQ(devices.models[0]->calls + devices.models[1]->calls, 40);
  EXPECT_GT(devices.models[1]->calls, 2 * devices.models[0]->calls);
}

TEST_F(ClipLines, AFailingDeviceHandsItsClipToTheOthers) {
  const auto video = three_scenes();
  const auto scene = settings_of(5, 2, {0, 0});
  const auto wanted = upscale_video(*Devices(1).together, video, scene);
  for (const int lasts : {0, 2}) {
    Devices devices(3);
    devices.models[0]->lasts = lasts;
    // Device 1 waits until the others have failed, because it could otherwise take every clip.
    devices.models[1]->may_work = [&] {
      return devices.models[0]->failed && devices.models[2]->failed;
    };
    devices.models[2]->lasts = 1;
    testing::internal::CaptureStderr();
    expect_equal(upscale_video(*devices.together, video, scene), wanted);
    const std::string said = testing::internal::GetCapturedStderr();
    EXPECT_EQ(devices.models[0]->calls, lasts);
    const std::string warning =
        "cpu failed; the other devices continue without it: fell off the bus\n";
    const auto first = said.find(warning);
    ASSERT_NE(first, std::string::npos) << said;
    EXPECT_NE(said.find(warning, first + 1), std::string::npos) << "of two devices:\n" << said;
  }
}

TEST_F(ClipLines, TheLastFailureIsTheError) {
  Devices devices(2);
  for (auto* model : devices.models) model->lasts = 1;
  try {
    upscale_video(*devices.together, three_scenes(), settings_of(5, 2, {0, 0}));
    FAIL() << "made by nobody";
  } catch (const std::runtime_error& error) {
    EXPECT_EQ(std::string(error.what()).substr(0, 16), "fell off the bus");
  }
}

}  // namespace
}  // namespace oasis::infer
