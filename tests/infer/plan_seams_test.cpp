#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <cmath>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <new>
#include <string>
#include <utility>
#include <vector>

#include "../flashvsr/published_folder.h"
#include "infer/clip_upscaler.h"
#include "infer/planned_scenes.h"
#include "infer/scene_driver.h"
#include "last_device.h"
#include "model/flashvsr/flashvsr.h"
#include "model/model_copies.h"
#include "model/tiles.h"
#include "nearest_model.h"
#include "oasis/media/video_reader.h"
#include "support/paths.h"

// Runs every type of memory plan on real data: tiles and chunks must join without a seam.

namespace oasis::infer {
namespace {

/// Upscales one scene `[F, 3, h, w]`, and returns `[F, 3, H, W]` on the CPU.
at::Tensor through_scenes(SceneModel& scenes, const at::Tensor& video) {
  const c10::InferenceMode no_gradients;
  std::vector<at::Tensor> frames;
  const auto take = [&](const std::vector<at::Tensor>& finished) {
    for (const at::Tensor& frame : finished) frames.push_back(frame.cpu().clone());
  };
  scenes.begin({});
  for (const at::Tensor& frame : video.unbind(0)) take(scenes.push(frame.to(scenes.device())));
  take(scenes.end());
  take(scenes.finish());
  return at::stack(frames);
}

at::Tensor by_plan(model::ClipModel& model, const at::Tensor& video, const ModelPlan& plan) {
  return through_scenes(*drive_scenes(model, {}, plan), video);
}

/// Returns a crop of the sample video, `[F, 3, height, width]`.
at::Tensor sample_crop(std::size_t count, std::int64_t width, std::int64_t height) {
  const auto reader = media::VideoReader::open(std::filesystem::path(test::source_dir()) /
                                               "samples" / "sample.mp4");
  std::vector<at::Tensor> frames;
  for (media::Frame frame; frames.size() < count && reader->next(frame);) {
    const at::Tensor whole = at::from_blob(frame.rgb.data(), {3, frame.height, frame.width});
    frames.push_back(whole.narrow(1, 60, height).narrow(2, 100, width).clamp(0, 1));
  }
  return at::stack(frames);
}

/// The largest mean step between neighbouring frames (axis 0), rows (2) or columns (3).
double largest_step(const at::Tensor& video, std::int64_t axis) {
  return video.diff(1, axis).abs().transpose(0, axis).flatten(1).mean(1).max().item<double>();
}

/// The worst case for blending: every tile of every chunk is flat, and either black or white.
struct AlternatingModel final : NearestModel {
  at::Tensor upscale(const at::Tensor& lq) override {
    const at::Tensor result = NearestModel::upscale(lq);
    return at::full_like(result, calls % 2 == 0 ? 1 : -1);
  }
};

TEST(PlanSeams, TilesAndChunksThatDisagreeFadeIntoEachOtherOnCpuAndGpu) {
  const at::Tensor video = at::zeros({17, 3, 80, 80});
  for (const c10::Device device : {c10::Device(c10::kCPU), last_device()}) {
    for (const bool on_host : {false, true}) {
      AlternatingModel model;
      model.place = device;
      const at::Tensor result = by_plan(model, video, {9, 4, {40, 40}, 9, on_host});
      ASSERT_EQ(model.calls, 27);
      EXPECT_GT((result.max() - result.min()).item<double>(), 0.99);
      EXPECT_LT(result.diff(1, 0).abs().max().item<double>(), 1.01 / 5);
      EXPECT_LT(result.diff(1, 2).abs().max().item<double>(), 1.01 / 64);
      EXPECT_LT(result.diff(1, 3).abs().max().item<double>(), 1.01 / 64);
    }
  }
}

/// A mock restorer at scale 1 that returns NaN, as after an overflow.
struct OverflowingRestorer final : NearestModel {
  at::Tensor upscale(const at::Tensor& lq) override { return lq * NAN; }
  model::ClipRules rules() const override { return {.frame_step = 4, .scale = 1}; }
};

TEST(PlanSeams, RestoredTilesKeepNanForTheCheckOfTheOutput) {
  OverflowingRestorer model;
  model.place = last_device();
  const at::Tensor result = by_plan(model, at::zeros({5, 3, 40, 80}), {5, 0, {48, 40}, 2});
  EXPECT_TRUE(result.isnan().all().item<bool>());
}

/// A mock model that writes the non-finite value `damage` into its third result.
struct DamagingModel final : NearestModel {
  at::Tensor upscale(const at::Tensor& lq) override {
    at::Tensor result = enlarge(lq);
    if (++calls == 3) result[0][1][0][9][9].fill_(damage);
    return result;
  }
  double damage = 0;
};

TEST(PlanSeams, NonFiniteValuesSurvivePackingOnGpuAndHost) {
  for (const double damage : {std::nan(""), HUGE_VAL, -HUGE_VAL}) {
    for (const bool on_host : {false, true}) {
      DamagingModel model;
      model.place = last_device();
      model.damage = damage;
      ClipUpscaler clips(model, {.tile = {24, 16}, .overlap = 8, .on_host = on_host});
      const at::Tensor result = clips.upscale(at::full({3, 5, 24, 40}, -5.0).to(model.place), 5);
      EXPECT_EQ(result.cpu().isnan().sum().item<int>(), 1) << damage << ", " << on_host;
    }
  }
}

TEST(PlanSeams, InfinitySurvivesTheStabiliserOnGpu) {
  DamagingModel model;
  model.place = last_device();
  model.damage = HUGE_VAL;
  model.frames_alone = true;
  const auto scenes = make_scene_model(model, {});
  const std::vector<at::Tensor> frames = at::rand({3, 3, 16, 24}).unbind();
  if (model.place.is_cpu()) {
    EXPECT_THROW(upscale_scene(*scenes, frames, at::kCPU), Error);
  } else {
    EXPECT_TRUE(upscale_scene(*scenes, frames, at::kCPU).back().isnan().any().item<bool>());
  }
}

TEST(PlanSeams, OasisTinyLooksAsInOnePiece) {
  const auto model = model::load_clip_model(
      std::filesystem::path(test::source_dir()) / "models" / "oasis-tiny", {});
  const at::Tensor video = sample_crop(8, 46, 46);
  const at::Tensor whole = by_plan(*model, video, {9, 0, {}, 1, false});
  const at::Tensor staged = by_plan(*model, video, {9, 0, {}, 1, true});
  EXPECT_LT((staged - whole).abs().max().item<double>(), 1.0 / (1 << 14));
  for (const ModelPlan& plan :
       {ModelPlan{9, 0, {32, 32}, 4, false}, ModelPlan{5, 2, {32, 32}, 4, true}}) {
    const at::Tensor error = 255 * (by_plan(*model, video, plan) - whole);
    EXPECT_GT(error.abs().max().item<double>(), 0.1);
    // A seam is a step in the error along a whole row, column or frame.
    const model::TilePlan tiles =
        model::tiles_for(model->rules(), {46, 46}, plan.tile, TileSettings().overlap);
    for (const auto& [axis, spans] : {std::pair{2, tiles.rows}, {3, tiles.cols}}) {
      ASSERT_EQ(spans.size(), 2U);
      for (const std::int64_t border : {spans[0].count, spans[1].first}) {
        EXPECT_LT(largest_step(error.narrow(axis, 4 * border - 2, 4), axis), 0.5)
            << plan.chunk << " " << border;
      }
    }
    EXPECT_LT(largest_step(error, 0), 1) << plan.chunk;
  }
}

TEST(PlanSeams, TilingOneStageIsNearerToTheUntiledResultThanTilingBoth) {
  const auto model = model::load_clip_model(test::source_dir() + "/models/oasis-tiny", {});
  const at::Tensor video = sample_crop(5, 62, 30);
  const at::Tensor whole = by_plan(*model, video, {5, 0, {}, 1, false});
  const auto error_with = [&](Size decoder_tile, Size dit_tile) {
    const ModelPlan plan{.chunk = 5, .tile = decoder_tile, .dit_tile = dit_tile};
    return (by_plan(*model, video, plan) - whole).square().mean().sqrt().item<double>();
  };
  const Size frame{64, 32}, half{40, 32};
  const double both = error_with(half, {});
  EXPECT_EQ(error_with(frame, frame), 0);
  EXPECT_LT(error_with(half, frame), both);
  const double blended_latent = error_with(frame, half);
  EXPECT_GT(blended_latent, 0);
  EXPECT_LT(blended_latent, both);
}

TEST(PlanSeams, ASmallDitIsTiledAndItsLatentDecodedOnce) {
  const auto model = model::load_clip_model(test::source_dir() + "/models/oasis-mini", {});
  PlanRequest request{.frame = {120, 96}};
  const auto planned = [&] {
    return plan_memory({model.get()}, {}, request, fixed_budget(std::int64_t{1} << 34));
  };
  const ModelPlan plan = planned().models.front();
  EXPECT_EQ(plan.tiles, 1);
  EXPECT_EQ(plan.dit_tiles, 2);
  EXPECT_EQ(plan.dit_tile, (Size{64, 96}));
  const at::Tensor video = sample_crop(5, 120, 96);
  const at::Tensor error =
      255 * (by_plan(*model, video, plan) - by_plan(*model, video, {5, 0, {68, 96}, 2}));
  EXPECT_LT(largest_step(error, 3), 0.5);
  // With a wider overlap than planned, a third tile would reach into these columns.
  const at::Tensor left = by_plan(*model, video.narrow(3, 0, 64), {5, 0, {64, 96}, 1});
  EXPECT_TRUE(at::allclose(by_plan(*model, video, plan).narrow(3, 0, 192), left.narrow(3, 0, 192),
                           0, 1e-4));
  request.recorded = "33/8/68x96/device";  // the plan that release 8480a6e9 recorded
  EXPECT_EQ(planned().record(), request.recorded);
}

TEST(PlanSeams, OnlyAutomaticTilesSpareTheDitAndRecordedPlansStay) {
  const auto model = model::load_clip_model(test::source_dir() + "/models/oasis-tiny", {});
  const MemoryBudget budget = fixed_budget(model->peak_bytes(33, 180, 320));
  PlanRequest request{.frame = {320, 180}, .keep_chunk = true};
  const auto plan_with = [&](const SceneSettings& settings) {
    return plan_memory({model.get()}, settings, request, budget);
  };
  const MemoryPlan automatic = plan_with({});
  EXPECT_GT(automatic.models[0].tiles, 1);
  EXPECT_EQ(automatic.models[0].dit_tile, request.frame);
  SceneSettings named;
  named.tiles.tile = automatic.models[0].tile;
  const MemoryPlan both = plan_with(named);
  EXPECT_EQ(both.models[0].dit_tiles, 0);
  for (const MemoryPlan& plan : {automatic, both}) {
    request.recorded = plan.record();
    EXPECT_EQ(plan_with({}).models, plan.models);
  }
}

TEST(PlanSeams, FlashVsrStepsNoMoreThanInOneStream) {
  const flashvsr::testing::PublishedFolder published;
  const auto model = flashvsr::FlashVsr::load(published.converted("plus-turbo"), {});
  const at::Tensor video = sample_crop(20, 90, 20);
  const at::Tensor whole = by_plan(*model, video, {});
  const ModelPlan runs{13, 6, {64, 32}, 2, true};
  for (const ModelPlan& plan : {ModelPlan{0, 0, {64, 32}, 2, true}, runs}) {
    const at::Tensor result = by_plan(*model, video, plan);
    ASSERT_EQ(result.sizes(), whole.sizes());
    for (const std::int64_t axis : {0, 3}) {
      EXPECT_LT(largest_step(result, axis), 1.2 * largest_step(whole, axis)) << plan.chunk;
    }
    if (plan != runs) continue;
    // Frame 9 is the third of the six frames in which the second run fades in. Only the left tile
    // covers the compared columns.
    const auto left_of_run = [&](std::int64_t first) {
      const at::Tensor run = by_plan(*model, video.narrow(0, first, 13).narrow(3, 0, 64), {});
      return run[9 - first].narrow(2, 0, 128).clamp(-2, 2);
    };
    const at::Tensor expected = at::lerp(left_of_run(0), left_of_run(7), 3.0 / 7);
    EXPECT_LT((result[9].narrow(2, 0, 128) - expected).abs().mean().item<double>(), 1e-3);
  }
}

TEST(PlanSeams, TilesStagedInRamAreThoseOfTheGpu) {
  if (last_device().is_cpu()) GTEST_SKIP() << "no GPU; mock_values_test runs it";
  const auto on = [](c10::Device device, bool on_host) {
    const auto network =
        model::load_clip_model(test::source_dir() + "/models/oasis-tiny", {device});
    return by_plan(*network, sample_crop(7, 40, 16), {5, 2, {32, 16}, 2, on_host});
  };
  EXPECT_TRUE(on(last_device(), true).equal(on(last_device(), false)));
}

TEST(PlanSeams, FlashVsrRunsAreTheSameBesideAGpu) {
  if (last_device().is_cpu()) GTEST_SKIP() << "no GPU; mock_values_test runs it";
  const flashvsr::testing::PublishedFolder published;
  const auto folder = published.converted("plus-turbo");
  const at::Tensor video = sample_crop(5, 40, 20);
  const auto on = [&](c10::Device device) {
    return by_plan(*flashvsr::FlashVsr::load(folder, {device}), video, {13, 6, {}, 1, true});
  };
  EXPECT_LT((on(last_device()) - on(c10::kCPU)).abs().max().item<double>(), 1e-3);
}

/// Runs out of memory once.
struct ShortOfMemoryModel final : NearestModel {
  at::Tensor upscale(const at::Tensor& lq) override {
    if (fails_in-- == 0) throw std::bad_alloc();
    return NearestModel::upscale(lq);
  }
  /// The number of calls that succeed before the failure; negative for no failure.
  int fails_in = -1;
};

/// Upscales two scenes, skipping the first `done` frames, into a receiver that runs out of memory
/// once, at frame `fails_at`. Expects each frame once, in order.
void expect_recovery(const ModelChain& models, std::int64_t done, std::size_t fails_at) {
  const c10::InferenceMode no_gradients;
  torch::manual_seed(1);
  const at::Tensor video = at::rand({20, 3, 16, 128});
  SceneSettings settings;
  settings.chunk = 9;
  settings.overlap = 3;
  settings.stabilise = false;
  const auto scenes = make_budgeted_scenes(models, settings);
  std::vector<at::Tensor> frames;
  bool has_failed = false;
  scenes->deliver_to([&](const at::Tensor& frame) {
    if (frames.size() == fails_at && !std::exchange(has_failed, true)) throw std::bad_alloc();
    frames.push_back(frame.clone());
  });
  for (const model::Span& scene : {model::Span{0, 15}, model::Span{15, 5}}) {
    scenes->begin({scene.first, scene.first == 0 ? done : 0});
    for (std::int64_t i = scene.first; i < scene.end(); ++i) scenes->push(video[i]);
    scenes->end();
  }
  scenes->finish();
  EXPECT_GT(scenes->work().tiles, 1) << "the plan is no smaller";
  const at::Tensor expected = NearestModel::enlarge(video.narrow(0, done, 20 - done));
  ASSERT_EQ(static_cast<std::int64_t>(frames.size()), expected.size(0));
  EXPECT_LT((at::stack(frames) - expected).abs().max().item<double>(), 2e-4);
}

constexpr std::size_t kNoFrameFails = 1000;

TEST(OutOfMemory, InAnyClipLeadsToASmallerPlan) {
  for (const bool frames_alone : {false, true}) {
    for (const int call : {0, 1, 2}) {
      SCOPED_TRACE(call);
      ShortOfMemoryModel model;
      model.frames_alone = frames_alone;
      model.fails_in = call;
      expect_recovery({&model}, 4, kNoFrameFails);
    }
  }
}

TEST(OutOfMemory, AfterTheModelLeadsToASmallerPlan) {
  for (const std::size_t frame : {0U, 3U, 6U, 13U, 15U, 19U}) {
    SCOPED_TRACE(frame);
    NearestModel first, second;
    second.frames_alone = true;
    expect_recovery({&first}, 0, frame);
    expect_recovery({&first, &second}, 0, frame);
  }
}

TEST(OutOfMemory, AfterAChangeOfFrameSizeDoesNotEndTheScene) {
  const c10::InferenceMode no_gradients;
  ShortOfMemoryModel model;
  model.fails_in = 1;
  SceneSettings settings;
  settings.chunk = 9;
  settings.overlap = 3;
  const auto scenes = make_budgeted_scenes({&model}, settings);
  scenes->begin({});
  std::size_t delivered = scenes->push(at::rand({3, 16, 16})).size();
  for (std::size_t pushed = 2; pushed <= 12; ++pushed) {
    delivered += scenes->push(at::rand({3, 16, 128})).size();
    EXPECT_LT(delivered, pushed) << "the latest frames must wait for the next chunk";
  }
  EXPECT_LT(model.fails_in, 0);
  EXPECT_EQ(delivered + scenes->end().size(), 12U);
}

TEST(OutOfMemory, OnOneOfSeveralDevicesKeepsThemAll) {
  for (const std::size_t frame : {std::size_t{2}, std::size_t{14}, kNoFrameFails}) {
    std::vector<std::unique_ptr<model::ClipModel>> copies;
    for (int i = 0; i < 2; ++i) {
      auto copy = std::make_unique<ShortOfMemoryModel>();
      if (frame == kNoFrameFails) copy->fails_in = 0;
      copies.push_back(std::move(copy));
    }
    model::ModelCopies model(std::move(copies));
    ::testing::internal::CaptureStderr();
    expect_recovery({&model}, 0, frame);
    EXPECT_EQ(::testing::internal::GetCapturedStderr().find("without it"), std::string::npos);
  }
}

TEST(OutOfMemory, InAStreamLosesNoFrame) {
  const flashvsr::testing::PublishedFolder published;
  const auto model = flashvsr::FlashVsr::load(published.converted("plus-turbo"), {});
  const auto scenes = make_scene_model(*model, {});
  int frames = 0, failures = 0;
  scenes->deliver_to([&](const at::Tensor&) {
    // Fail twice, so that the recovery also moves the caches to host memory.
    if (frames == 5 && ++failures <= 2) throw std::bad_alloc();
    ++frames;
  });
  const c10::InferenceMode no_gradients;
  scenes->begin({});
  for (int i = 0; i < 20; ++i) scenes->push(at::rand({3, 16, 16}));
  scenes->end();
  EXPECT_EQ(failures, 3);
  EXPECT_EQ(frames, 20);
}

}  // namespace
}  // namespace oasis::infer
