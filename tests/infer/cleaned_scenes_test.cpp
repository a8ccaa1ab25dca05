#include "infer/cleaned_scenes.h"

#include <gtest/gtest.h>

#include "nearest_model.h"

namespace oasis::infer {
namespace {

/// Both repeat pixels, and the first halves the contrast: every result has passed both once.
TEST(CleanedScenes, GivesEveryFrameOnceFromAnyPlaceOn) {
  NearestModel cleaning, enlarging;
  cleaning.contrast = 0.5;
  enlarging.frames_alone = true;
  SceneSettings settings;
  settings.chunk = 9;
  settings.overlap = 3;
  settings.stabilise = false;
  CleanedScenes model(drive_scenes(cleaning, settings, {.chunk = 9, .overlap = 3}),
                      drive_scenes(enlarging, settings, {.chunk = 1}));
  const auto frames = torch::rand({23, 3, 16, 24}).unbind(0);
  for (std::int64_t done = 0; done <= 23; ++done) {
    const int before = enlarging.calls;
    model.begin({0, done});
    std::vector<at::Tensor> results;
    const auto take = [&](const std::vector<at::Tensor>& finished) {
      results.insert(results.end(), finished.begin(), finished.end());
    };
    for (const at::Tensor& frame : frames) take(model.push(frame));
    take(model.end());
    ASSERT_EQ(results.size(), frames.size() - static_cast<std::size_t>(done));
    EXPECT_EQ(enlarging.calls - before, 23 - done) << "frames that are done cost nothing";
    for (std::size_t i = 0; i < results.size(); ++i) {
      const at::Tensor& source = frames[i + static_cast<std::size_t>(done)];
      const at::Tensor expected = 0.5 * NearestModel::enlarge(source) + 0.25;
      EXPECT_TRUE(at::allclose(results[i], expected, 0, 1e-5)) << i;
    }
  }
  EXPECT_EQ(model.work().clips, cleaning.calls + enlarging.calls);
}

}  // namespace
}  // namespace oasis::infer
