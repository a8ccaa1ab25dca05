#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "infer/memory/model_plans.h"
#include "infer/scene_driver.h"
#include "model/latent_model.h"
#include "model/model_copies.h"
#include "nearest_model.h"
#include "support/paths.h"

namespace oasis::infer {
namespace {

/// Returns its input.
struct IdentityRestorer final : NearestModel {
  at::Tensor upscale(const at::Tensor& lq) override { return lq.clone(); }
  model::ClipRules rules() const override { return {.frame_step = 4, .scale = 1}; }
};

/// A `NearestModel` that splits into a restorer and an upscaler. The upscaler counts its calls.
struct SplittingModel final : NearestModel, model::LatentModel {
  bool has_latent() const override { return true; }
  at::Tensor latent_of(const at::Tensor& /*lq*/) override { return {}; }
  at::Tensor decode(const at::Tensor& /*latent*/, const at::Tensor& /*lq*/) override { return {}; }
  model::LatentCost latent_cost(std::int64_t /*frames*/, std::int64_t /*height*/,
                                std::int64_t /*width*/) const override {
    return {};
  }
  std::optional<model::SplitModel> split() override {
    auto made = std::make_unique<NearestModel>();
    upscaler = made.get();
    return model::SplitModel{std::make_unique<IdentityRestorer>(), std::move(made)};
  }

  NearestModel* upscaler = nullptr;
};

at::Tensor in_one_scene(SceneModel& scenes, const at::Tensor& video) {
  const c10::InferenceMode no_gradients;
  return at::stack(upscale_scene(scenes, video.unbind(0), c10::kCPU));
}

std::unique_ptr<model::ClipModel> bundled_oasis() {
  return model::load_clip_model(test::source_dir() + "/models/oasis-small", {});
}

TEST(SplitScenes, DecodeAFrameThatChunksShareOnce) {
  torch::manual_seed(0);
  for (const std::int64_t frames : {1, 9, 10, 16, 23}) {
    SplittingModel model;
    const auto scenes = drive_scenes(model, {}, {.chunk = 9, .overlap = 2, .dit_tile = {32, 24}});
    const at::Tensor video = torch::rand({frames, 3, 21, 43});
    EXPECT_TRUE(at::allclose(in_one_scene(*scenes, video), NearestModel::enlarge(video), 0, 1e-6));
    ASSERT_NE(model.upscaler, nullptr);
    EXPECT_EQ(model.upscaler->calls, frames);
    EXPECT_EQ(model.upscaler->longest_clip, 1);
    EXPECT_GT(scenes->work().tiles, 1) << "those of the DiT, since the decoder has only one";
  }
}

TEST(SplitScenes, CountTheTilesOfTheDecoderIfTheDitHasOnlyOne) {
  SplittingModel model;
  const auto scenes = drive_scenes(model, {}, {.chunk = 5, .tile = {32, 24}, .dit_tile = {48, 24}});
  in_one_scene(*scenes, torch::rand({1, 3, 24, 48}));
  EXPECT_EQ(scenes->work().tiles, 2);
}

TEST(SplitScenes, AModelThatDoesNotSplitAlsoCountsTheTilesOfItsDit) {
  const auto model = model::load_clip_model(test::source_dir() + "/models/oasis-tiny", {});
  const auto scenes = drive_scenes(*model, {}, {.chunk = 5, .dit_tile = {28, 16}});
  in_one_scene(*scenes, torch::rand({1, 3, 16, 40}));
  EXPECT_GT(scenes->work().tiles, 1);
}

TEST(SplitScenes, DoNotDecodeTheFinishedFramesOfAResumedJob) {
  SplittingModel model;
  const auto scenes = drive_scenes(model, {}, {.chunk = 9, .overlap = 2});
  scenes->begin({.first = 0, .done = 10});
  for (int frame = 0; frame < 23; ++frame) scenes->push(at::zeros({3, 16, 16}));
  scenes->end();
  ASSERT_NE(model.upscaler, nullptr);
  EXPECT_EQ(model.upscaler->calls, 13);
}

TEST(SplitScenes, DecodeARepeatedFrameOnce) {
  const at::Tensor slide = at::zeros({3, 16, 16});
  for (const std::size_t done : {0, 20}) {
    SplittingModel model;
    const auto scenes = drive_scenes(model, {}, {.chunk = 9, .overlap = 2});
    scenes->begin({.first = 0, .done = static_cast<std::int64_t>(done)});
    std::size_t results = 0;
    for (int frame = 0; frame < 23; ++frame) results += scenes->push(slide).size();
    EXPECT_EQ(results + scenes->end().size(), 23 - done);
    ASSERT_NE(model.upscaler, nullptr);
    EXPECT_EQ(model.upscaler->calls, 1);
  }
}

TEST(SplitScenes, GiveTheWholeModelsFramesAndTimeEachStage) {
  torch::manual_seed(0);
  const auto model = bundled_oasis();
  const at::Tensor video = torch::rand({5, 3, 16, 24});
  const auto scenes = drive_scenes(*model, {}, {.chunk = 5});
  const at::Tensor split = in_one_scene(*scenes, video);
  const ModelWork work = scenes->work();
  EXPECT_EQ(work.clips, 1);
  EXPECT_EQ(work.times.dit, model->times().dit);
  EXPECT_EQ(work.times.decode, model->times().decode);
  EXPECT_GT(work.times.decode, 0);
  const at::Tensor whole = model->upscale(2 * video.transpose(0, 1).unsqueeze(0) - 1);
  EXPECT_TRUE(at::allclose(split, (whole[0].transpose(0, 1) + 1) / 2, 0, 1e-4));
}

TEST(SplitScenes, ArePlannedWithoutAWholeChunkOfUpscaledFrames) {
  const auto model = bundled_oasis();
  const VideoExtent video{.frame = {96, 96}};
  const auto bytes_for = [&](std::int64_t chunk) {
    SceneSettings settings;
    settings.chunk = chunk;
    settings.overlap = 1;
    const CostedPlan best = possible_plans(*model, settings, video).front();
    EXPECT_EQ(best.plan.chunk, chunk);
    return best.cost.held + best.cost.delivering;
  };
  EXPECT_GT(bytes_for(5), frame_bytes(video.frame, 4));
  EXPECT_LT(bytes_for(9) - bytes_for(5), frame_bytes(video.frame, 4));
}

TEST(SplitScenes, GiveTheSameFramesOnSeveralDevices) {
  torch::manual_seed(0);
  const at::Tensor video = torch::rand({14, 3, 16, 40});
  const ModelPlan plan{.chunk = 5, .overlap = 2, .tile = {28, 16}};
  std::vector<std::unique_ptr<model::ClipModel>> copies;
  copies.push_back(bundled_oasis());
  copies.push_back(bundled_oasis());
  const at::Tensor alone = in_one_scene(*drive_scenes(*copies.front(), {}, plan), video);
  model::ModelCopies both(std::move(copies));
  const auto scenes = drive_scenes(both, {}, plan);
  EXPECT_TRUE(at::allclose(in_one_scene(*scenes, video), alone, 0, 1e-5));
  EXPECT_EQ(scenes->work().clips, 4);
  EXPECT_EQ(scenes->work().tiles, 2);
}

}  // namespace
}  // namespace oasis::infer
