#include "jobs/model_choice/speed_trial.h"

#include <gtest/gtest.h>

#include <chrono>
#include <thread>
#include <vector>

#include "core/clock.h"

namespace oasis::jobs {
namespace {

/// Takes 20 ms per frame of any size, as a GPU does for a small network.
class LaunchBoundScenes : public infer::SceneModel {
 public:
  void begin(const model::Scene& /*scene*/) override {}
  std::vector<at::Tensor> push(const at::Tensor& frame) override {
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    seen = {frame.size(2), frame.size(1)};
    return {frame};
  }
  std::vector<at::Tensor> end() override { return {}; }
  model::ModelWork work() const override { return {}; }

  Size seen;
};

TEST(SpeedTrial, AGpuIsTimedOnWholeFrames) {
  const Size frame{1280, 720};
  LaunchBoundScenes scenes;
  const auto start = std::chrono::steady_clock::now();
  const double seconds = seconds_per_frame(scenes, frame, trial_size(c10::kCUDA, frame), 2);
  EXPECT_EQ(scenes.seen, frame);
  EXPECT_GE(seconds, 0.02);
  EXPECT_LT(seconds, seconds_since(start)) << "it was scaled up, as if from 96x96";
}

TEST(SpeedTrial, ACpuIsTimedOnACrop) {
  const Size frame{960, 48};
  LaunchBoundScenes scenes;
  EXPECT_GE(seconds_per_frame(scenes, frame, trial_size(c10::kCPU, frame), 1), 0.2);
  EXPECT_EQ(scenes.seen, (Size{96, 48}));
}

TEST(SpeedTrial, HugeImagesAreTimedOnAPart) {
  EXPECT_EQ(trial_size(c10::kCUDA, {1920, 1080}), (Size{1920, 1080}));
  EXPECT_EQ(trial_size(c10::kCUDA, {8192, 4096}), (Size{2048, 1024}));
}

}  // namespace
}  // namespace oasis::jobs
