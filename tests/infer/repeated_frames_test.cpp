#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "infer/planned_scenes.h"
#include "infer/scene_driver.h"
#include "model/model_copies.h"
#include "nearest_model.h"
#include "noise_video.h"

namespace oasis::infer {
namespace {

using FrameList = std::vector<at::Tensor>;

/// As with a real model, each output frame depends on its whole chunk and on its position in it.
struct MixingModel final : NearestModel {
  at::Tensor upscale(const at::Tensor& lq) override {
    const at::Tensor place = at::arange(lq.size(2), lq.options()).view({-1, 1, 1});
    return NearestModel::upscale(0.5 * lq + 0.25 * lq.mean(2, true) + 0.01 * place);
  }
};

/// Returns one noise frame per letter. Consecutive equal letters share the same tensor.
FrameList frames_like(const std::string& letters) {
  torch::manual_seed(0);
  FrameList frames;
  for (std::size_t i = 0; i < letters.size(); ++i) {
    const bool repeats = i > 0 && letters[i] == letters[i - 1];
    frames.push_back(repeats ? frames.back() : torch::rand({3, 16, 16}));
  }
  return frames;
}

/// Runs of repeated frames that start at many positions in a chunk. Some are longer than two
/// chunks.
constexpr const char* kRuns = "abcdefghijkllllllllllllllllllllmnnooopqqqqqqqqqqqrsttttt";

SceneSettings in_chunks(std::int64_t chunk, std::int64_t overlap, bool reuse = true) {
  SceneSettings settings;
  settings.chunk = chunk;
  settings.overlap = overlap;
  settings.reuse = reuse;
  settings.stabilise = false;
  return settings;
}

FrameList results_of(SceneModel& model, const std::vector<FrameList>& scenes,
                     std::int64_t done = 0) {
  const c10::InferenceMode no_gradients;
  FrameList results;
  const auto keep = [&](const FrameList& frames) {
    for (const at::Tensor& frame : frames) results.push_back(frame.clone());
  };
  std::int64_t first = 0;
  for (const FrameList& scene : scenes) {
    model.begin({first, std::max<std::int64_t>(0, done - first)});
    for (const at::Tensor& frame : scene) keep(model.push(frame));
    keep(model.end());
    first += std::ssize(scene);
  }
  keep(model.finish());
  return results;
}

/// Expects each frame to have the result that the first frame of its run has in `separate`.
void expect_results_of_first_frames(const FrameList& frames, const FrameList& results,
                                    const FrameList& separate) {
  ASSERT_EQ(results.size(), frames.size());
  for (std::size_t i = 0, first = 0; i < frames.size(); ++i) {
    if (!frames[i].is_same(frames[first])) first = i;
    ASSERT_TRUE(results[i].equal(separate[first])) << "frame " << i;
  }
}

void expect_same_results_from_any_frame(SceneModel& model, const std::vector<FrameList>& scenes) {
  const FrameList whole = results_of(model, scenes);
  for (std::size_t done = 1; done <= whole.size(); ++done) {
    const FrameList rest = results_of(model, scenes, static_cast<std::int64_t>(done));
    ASSERT_EQ(rest.size(), whole.size() - done);
    for (std::size_t i = 0; i < rest.size(); ++i) {
      ASSERT_TRUE(rest[i].equal(whole[done + i])) << "frame " << done + i << " after " << done;
    }
  }
}

TEST(RepeatedFrames, GetTheResultBeforeAndLeaveOtherFramesAsTheyAre) {
  MixingModel network;
  for (const auto& [chunk, overlap] : {std::pair{9, 2}, {9, 4}, {5, 0}, {1, 0}}) {
    for (const std::size_t length : {15, 16, 17, 23, 32, 56}) {
      SCOPED_TRACE(testing::Message() << length << " frames, " << chunk << "/" << overlap);
      const FrameList frames = frames_like(std::string(kRuns, length));
      const FrameList separate =
          results_of(*make_scene_model(network, in_chunks(chunk, overlap, false)), {frames});
      EXPECT_EQ(separate[12].equal(separate[13]), chunk == 1);
      expect_results_of_first_frames(
          frames, results_of(*make_scene_model(network, in_chunks(chunk, overlap)), {frames}),
          separate);
    }
  }
}

TEST(RepeatedFrames, CostOnlyTheChunksThatHoldANewFrame) {
  const auto chunks = [](const std::string& letters, std::int64_t done, bool reuse = true) {
    MixingModel network;
    results_of(*make_scene_model(network, in_chunks(9, 2, reuse)), {frames_like(letters)}, done);
    return network.calls;
  };
  const std::string slide(50, 'a');
  EXPECT_EQ(chunks(slide, 0, false), 7);
  EXPECT_EQ(chunks(slide, 0), 1);
  EXPECT_EQ(chunks(slide, 40), 1);
  EXPECT_EQ(chunks(slide, 50), 0);
  EXPECT_EQ(chunks(std::string(16, 'b') + slide, 0), 2);
  EXPECT_EQ(chunks(std::string(15, 'b') + slide, 0), 3) << "two chunks share frame 15";
  EXPECT_EQ(chunks(std::string(15, 'b') + slide, 60), 2);
}

TEST(RepeatedFrames, AreTheSameWhereverAJobResumes) {
  MixingModel network;
  for (const auto& [chunk, overlap] : {std::pair{9, 2}, {5, 2}, {5, 0}}) {
    expect_same_results_from_any_frame(*make_scene_model(network, in_chunks(chunk, overlap)),
                                       {frames_like(kRuns), frames_like("aaab")});
  }
}

TEST(RepeatedFrames, AreNotReusedAcrossScenes) {
  MixingModel network;
  const auto model = make_scene_model(network, in_chunks(5, 0));
  const FrameList before = frames_like("abccc");
  const FrameList after = {before.back(), before.back()};
  const FrameList results = results_of(*model, {before, after});
  EXPECT_FALSE(results[5].equal(results[4]));
  EXPECT_TRUE(results[5].equal(results_of(*model, {after})[0]));
}

TEST(RepeatedFrames, AreTheSameOnSeveralDevices) {
  std::vector<std::unique_ptr<model::ClipModel>> copies;
  copies.push_back(std::make_unique<MixingModel>());
  copies.push_back(std::make_unique<MixingModel>());
  const FrameList frames = frames_like(kRuns);
  const FrameList separate =
      results_of(*make_scene_model(*copies.front(), in_chunks(9, 2, false)), {frames});
  model::ModelCopies both(std::move(copies));
  const auto model = make_scene_model(both, in_chunks(9, 2));
  expect_results_of_first_frames(frames, results_of(*model, {frames}), separate);
  expect_same_results_from_any_frame(*model, {frames, frames_like("aaab")});
}

TEST(RepeatedFrames, PassThroughChainsOfModels) {
  MixingModel chunked, other_chunked;
  NearestModel per_frame;
  per_frame.frames_alone = true;
  const FrameList frames = frames_like(kRuns);
  for (const ModelChain& chain :
       {ModelChain{&chunked, &per_frame}, ModelChain{&per_frame, &chunked},
        ModelChain{&chunked, &other_chunked}}) {
    const auto model = make_budgeted_scenes(chain, in_chunks(5, 1));
    const FrameList results = results_of(*model, {frames});
    for (std::size_t i = 1; i < frames.size(); ++i) {
      EXPECT_EQ(results[i].equal(results[i - 1]), frames[i].is_same(frames[i - 1])) << i;
    }
    expect_same_results_from_any_frame(*model, {frames, frames_like("aaab")});
  }
}

TEST(RepeatedFrames, CostTheSecondModelOfAChainNothing) {
  MixingModel chunked;
  NearestModel per_frame;
  per_frame.frames_alone = true;
  results_of(*make_budgeted_scenes({&chunked, &per_frame}, in_chunks(5, 1)),
             {frames_like("aaaaaaaaabbb")});
  EXPECT_EQ(per_frame.calls, 2);
}

TEST(RepeatedFrames, SurviveALackOfMemory) {
  NearestModel network;  // Its results do not depend on the plan that the recovery chooses.
  network.fail_first = 1;
  const FrameList frames = frames_like(std::string(40, 'a') + "bb");
  FrameList expected;
  for (const at::Tensor& frame : frames) expected.push_back(NearestModel::enlarge(frame));
  const FrameList results =
      results_of(*make_planned_scenes({&network}, in_chunks(9, 2), {}, {}), {frames});
  EXPECT_TRUE(at::allclose(at::stack(results), at::stack(expected), 0, 1e-4));
  EXPECT_LE(network.calls, 4) << "the failure, its retry, and two chunks that share the new frame";
}

TEST(RepeatedFrames, AreReusedWhenADriverGetsCopies) {
  const c10::InferenceMode no_gradients;
  const FrameList frames = frames_like(kRuns);
  for (const bool frames_alone : {false, true}) {
    MixingModel shared, copied;
    shared.frames_alone = copied.frames_alone = frames_alone;
    const ModelPlan plan{.chunk = 9, .overlap = 2};
    const FrameList expected = results_of(*drive_scenes(shared, in_chunks(9, 2), plan), {frames});
    const auto driver = drive_scenes(copied, in_chunks(9, 2), plan);
    std::size_t next = 0;
    const auto repeats = [&](std::size_t i) { return i > 0 && kRuns[i] == kRuns[i - 1]; };
    driver->send_to([&](const SceneFrame& result) {
      EXPECT_TRUE(result.pixels.equal(expected.at(next))) << next;
      EXPECT_EQ(result.repeats, repeats(next)) << next;
      ++next;
    });
    driver->begin({});
    for (std::size_t i = 0; i < frames.size(); ++i) {
      driver->add_frame({frames[i].clone(), repeats(i)});
    }
    driver->end_scene();
    EXPECT_EQ(next, frames.size());
    EXPECT_EQ(copied.calls, shared.calls);
  }
}

TEST(RepeatedFrames, AreReusedWhenTheSourceReturnsCopies) {
  const std::vector<media::Frame> video(30, noise_video(1, 16, 16).front());
  MixingModel network;
  EXPECT_EQ(upscale_video(network, video, in_chunks(9, 2)).size(), video.size());
  EXPECT_EQ(network.calls, 1);
}

}  // namespace
}  // namespace oasis::infer
