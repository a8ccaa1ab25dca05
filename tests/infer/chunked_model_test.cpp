#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <vector>

#include "nearest_model.h"
#include "oasis/core/error.h"
#include "oasis/infer/scene_model.h"

namespace oasis::infer {
namespace {

/// A scene of `count` frames of noise, `[3, 16, 16]` each.
std::vector<at::Tensor> noise_scene(std::int64_t count) {
  torch::manual_seed(count);
  return torch::rand({count, 3, 16, 16}).unbind(0);
}

/// Runs one scene and expects its own frames, enlarged, from number `done` on.
void expect_all_frames(SceneModel& model, const std::vector<at::Tensor>& scene,
                       std::int64_t done = 0) {
  model.begin({0, done});
  std::vector<at::Tensor> results;
  for (const at::Tensor& frame : scene) {
    for (const at::Tensor& result : model.push(frame)) results.push_back(result.clone());
  }
  for (const at::Tensor& result : model.end()) results.push_back(result.clone());
  ASSERT_EQ(results.size(), scene.size() - static_cast<std::size_t>(done));
  for (std::size_t i = 0; i < results.size(); ++i) {
    const auto expected = NearestModel::enlarge(scene[i + static_cast<std::size_t>(done)]);
    ASSERT_TRUE(torch::allclose(results[i], expected, 0, 1e-6)) << "frame " << i + done;
  }
}

TEST(ChunkedModel, GivesEveryFrameOfEveryLengthOnce) {
  // The network copies pixels: a frame in the wrong place, or weights that don't sum to 1, show.
  for (const auto& [chunk, overlap] : {std::pair{33, 8}, {17, 8}, {5, 2}, {9, 0}, {1, 0}}) {
    NearestModel network;
    SceneSettings settings;
    settings.chunk = chunk;
    settings.overlap = overlap;
    const auto model = make_scene_model(network, settings);
    for (std::int64_t frames = 1; frames <= 70; frames += frames < 20 ? 1 : 7) {
      SCOPED_TRACE(testing::Message() << frames << " frames, chunks of " << chunk);
      const std::int64_t before = model->work().clips;
      expect_all_frames(*model, noise_scene(frames));
      const std::int64_t alone = std::max<std::int64_t>(0, frames - overlap);
      EXPECT_EQ(model->work().clips - before,
                std::max<std::int64_t>(1, (alone + chunk - overlap - 1) / (chunk - overlap)));
      EXPECT_LE(network.longest_clip, chunk);
    }
  }
}

/// Paints the first clip gray and the second one white.
struct CountingModel final : NearestModel {
  at::Tensor upscale(const at::Tensor& lq) override {
    const at::Tensor result = NearestModel::upscale(lq);
    return at::full_like(result, calls - 1);
  }
};

TEST(ChunkedModel, SharedFramesGoOverFromOneChunkToTheNext) {
  constexpr int chunk = 9;
  for (const int overlap : {1, 2, 4}) {
    CountingModel network;
    SceneSettings settings;
    settings.chunk = chunk;
    settings.overlap = overlap;
    const auto model = make_scene_model(network, settings);
    model->begin({});
    std::vector<float> results;
    const auto take = [&](const std::vector<at::Tensor>& frames) {
      for (const at::Tensor& frame : frames) results.push_back(frame.mean().item<float>());
    };
    for (const at::Tensor& frame : noise_scene(2 * chunk - overlap)) take(model->push(frame));
    take(model->end());
    ASSERT_EQ(results.size(), 2U * chunk - overlap);
    EXPECT_EQ(results[chunk - overlap - 1], 0.5F);
    EXPECT_EQ(results[chunk], 1);
    for (int i = chunk - overlap; i <= chunk; ++i) {
      EXPECT_GT(results[i], results[i - 1]) << "frame " << i << ", overlap " << overlap;
    }
  }
}

TEST(ChunkedModel, LeavesOutWhatIsDone) {
  NearestModel network;
  SceneSettings settings;
  settings.chunk = 9;
  settings.overlap = 3;
  const auto model = make_scene_model(network, settings);
  for (std::int64_t done = 0; done <= 23; ++done) expect_all_frames(*model, noise_scene(23), done);
  const std::int64_t before = model->work().clips;
  expect_all_frames(*model, noise_scene(23), 23);
  EXPECT_EQ(model->work().clips, before);
}

TEST(ChunkedModel, RefusesSettingsThatDoNotFit) {
  NearestModel network;
  const auto make = [&](std::int64_t chunk, std::int64_t overlap) {
    SceneSettings settings;
    settings.chunk = chunk;
    settings.overlap = overlap;
    make_scene_model(network, settings);
  };
  EXPECT_THROW(make(32, 8), Error);
  EXPECT_THROW(make(33, 17), Error);
  EXPECT_THROW(make(33, -1), Error);
  EXPECT_NO_THROW(make(33, 16));
}

}  // namespace
}  // namespace oasis::infer
