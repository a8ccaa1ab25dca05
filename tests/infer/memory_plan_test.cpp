#include "infer/memory/memory_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <regex>
#include <string>
#include <vector>

#include "model/flashvsr/memory.h"
#include "model/flashvsr/versions.h"
#include "oasis/core/error.h"
#include "support/error_of.h"

// The planner's choices for GPUs. Nothing is computed: the models only state their cost.

namespace oasis::infer {
namespace {

using ::testing::HasSubstr;

constexpr std::int64_t kPlanGB = 1'000'000'000;

/// A mock that reports about the memory cost of OASIS 1.3B: the decoder's working set plus the
/// output.
struct StatedCostModel final : model::ClipModel {
  at::Tensor upscale(const at::Tensor&) override { return {}; }
  c10::Device device() const override { return c10::Device(c10::kCUDA, 0); }
  model::ClipRules rules() const override { return stated; }
  std::int64_t peak_bytes(std::int64_t frames, std::int64_t height,
                          std::int64_t width) const override {
    return height * width * (per_pixel + 192 * frames);
  }
  std::string description() const override { return "stated"; }

  model::ClipRules stated{.frame_step = 4, .size_step = 4, .min_size = 16, .most_pixels = 130560};
  std::int64_t per_pixel = 120'000;
};

MemoryBudget gpu_with(double free_gb, std::int64_t host_gb = 64) {
  return {MemoryBudget::Kind::gpu, static_cast<std::int64_t>(free_gb * kPlanGB), host_gb * kPlanGB};
}

double computed_over_frame(const ModelPlan& plan, Size frame) {
  return static_cast<double>(plan.tiles * frame_bytes(plan.tile)) /
         static_cast<double>(frame_bytes(frame));
}

/// Returns the error message with which `request` is refused, or "" if it is accepted.
std::string refusal_of(model::ClipModel& model, const SceneSettings& settings,
                       const PlanRequest& request, const MemoryBudget& budget) {
  return test::error_of(ExitCode::out_of_memory,
                        [&] { plan_memory({&model}, settings, request, budget); });
}

TEST(MemoryPlanner, CountsSharedRamOnce) {
  StatedCostModel model;
  const PlanRequest request{.frame = {1920, 1080}};
  const auto whole_need = [&](const MemoryBudget& budget) {
    const MemoryNeed need = plan_memory({&model}, {}, request, budget).need;
    return need.device + need.host + budget.margin(need);
  };
  MemoryBudget budget = gpu_with(16, 16);
  EXPECT_GT(whole_need(budget), 16 * kPlanGB) << "with separate memories";
  budget.shared = true;
  EXPECT_LE(whole_need(budget), 16 * kPlanGB);
  budget.device = kPlanGB / 4;
  EXPECT_THAT(refusal_of(model, {}, request, budget), HasSubstr("of shared RAM"));
}

TEST(MemoryPlanner, FitsEveryGpuWithItsMargin) {
  StatedCostModel model;
  for (const Size frame : {Size{176, 144}, Size{720, 576}, Size{1080, 1920}, Size{2560, 1080}}) {
    for (const double free_gb : {4.5, 9.0, 45.0}) {
      const MemoryBudget budget = gpu_with(free_gb, 16);
      const MemoryPlan plan = plan_memory({&model}, {}, {.frame = frame}, budget);
      const ModelPlan& chosen = plan.models.front();
      SCOPED_TRACE(describe(plan));
      EXPECT_GE(plan.need.device,
                model.peak_bytes(chosen.chunk, chosen.tile.height, chosen.tile.width));
      EXPECT_LT(plan.need.device + budget.margin(plan.need), budget.device);
      EXPECT_LE(plan.need.host, 12 * kPlanGB);
    }
  }
}

TEST(MemoryPlanner, ComputesFewPixelsTwice) {
  StatedCostModel model;
  for (const Size frame : {Size{320, 240}, Size{854, 480}, Size{1280, 720}}) {
    const ModelPlan plan = plan_memory({&model}, {}, {.frame = frame}, gpu_with(21)).models.front();
    EXPECT_LT(computed_over_frame(plan, frame), 1.15) << frame.height;
    EXPECT_EQ(plan.chunk, 33);
  }
  for (const Size frame : {Size{480, 270}, Size{270, 480}}) {
    EXPECT_EQ(plan_memory({&model}, {}, {.frame = frame}, gpu_with(45)).models.front().tiles, 1);
  }
}

TEST(MemoryPlanner, StagesOnTheHostAndThenShortensChunks) {
  StatedCostModel model;
  const auto plan = [&](double free_gb, std::int64_t host_gb) {
    return plan_memory({&model}, {}, {.frame = {1920, 1080}}, gpu_with(free_gb, host_gb))
        .models.front();
  };
  EXPECT_FALSE(plan(45, 64).on_host);
  EXPECT_TRUE(plan(5, 64).on_host);
  EXPECT_EQ(plan(8, 64).chunk, 33);
  EXPECT_LT(plan(5, 8).chunk, 25);
}

TEST(MemoryPlanner, CountsBothModelsOfAChain) {
  StatedCostModel first, second;
  second.stated = {.tile_overlap = 32, .frames_alone = true};
  second.per_pixel = 1000;
  const PlanRequest request{.frame = {1920, 1080}};
  const MemoryPlan both = plan_memory({&first, &second}, {}, request, gpu_with(7.5));
  const MemoryPlan alone = plan_memory({&first}, {}, request, gpu_with(7.5));
  EXPECT_LT(frame_bytes(both.models.front().tile), frame_bytes(alone.models.front().tile));
  EXPECT_EQ(both.models.back().chunk, 1);
  EXPECT_TRUE(both.budget.holds(both.need));
}

TEST(MemoryPlanner, AShortVideoNeedsNoRoomForAWholeChunk) {
  StatedCostModel model;
  SceneSettings settings;
  settings.chunk = 2001;
  PlanRequest request{.frame = {1280, 720}, .keep_chunk = true};
  EXPECT_NE(refusal_of(model, settings, request, gpu_with(8)), "");
  request.frames = 20;
  EXPECT_EQ(refusal_of(model, settings, request, gpu_with(8)), "");
}

TEST(MemoryPlanner, RefusesWithAdviceThatWorks) {
  StatedCostModel model;
  const PlanRequest request{.frame = {1920, 1080}, .keep_chunk = true};
  MemoryBudget budget = gpu_with(4, 6);
  std::string message = refusal_of(model, {}, request, budget);
  std::smatch found;
  ASSERT_TRUE(std::regex_search(message, found, std::regex(R"(--chunk (\d+) --overlap (\d+))")))
      << message;
  SceneSettings shorter;
  shorter.chunk = std::stoll(found[1]);
  shorter.overlap = std::stoll(found[2]);
  EXPECT_EQ(refusal_of(model, shorter, request, budget), "");
  ASSERT_TRUE(std::regex_search(message, found, std::regex(R"(scale=(\d+):(\d+))"))) << message;
  PlanRequest smaller = request;
  smaller.frame = {std::stoll(found[1]), std::stoll(found[2])};
  EXPECT_EQ(refusal_of(model, {}, smaller, budget), "");
  EXPECT_THAT(message, ::testing::Not(HasSubstr("other programs")));

  budget = gpu_with(0.5);
  budget.others = 7 * kPlanGB;
  message = refusal_of(model, {}, request, budget);
  EXPECT_THAT(message, HasSubstr("close the other programs"));
  EXPECT_THAT(message, ::testing::Not(HasSubstr("--chunk")));
}

TEST(MemoryPlanner, KeepsARecordedPlanOrSaysThatItCannot) {
  StatedCostModel model;
  PlanRequest request{.frame = {854, 480}};
  const MemoryPlan first = plan_memory({&model}, {}, request, gpu_with(9));
  EXPECT_NE(plan_memory({&model}, {}, request, gpu_with(45)).record(), first.record());
  request.recorded = first.record();
  ::testing::internal::CaptureStderr();
  EXPECT_EQ(plan_memory({&model}, {}, request, gpu_with(45)).models, first.models);
  EXPECT_EQ(plan_memory({&model}, {}, request, gpu_with(8.8)).models, first.models);
  EXPECT_EQ(::testing::internal::GetCapturedStderr(), "");

  ::testing::internal::CaptureStderr();
  const ModelPlan retiled = plan_memory({&model}, {}, request, gpu_with(4)).models.front();
  EXPECT_THAT(::testing::internal::GetCapturedStderr(), HasSubstr("do not fit here"));
  EXPECT_GT(retiled.tiles, first.models.front().tiles);
  EXPECT_EQ(retiled.chunk, first.models.front().chunk);
}

TEST(MemoryPlanner, KeepsARequestedTileIfItFits) {
  StatedCostModel model;
  SceneSettings settings;
  settings.tiles.tile = {640, 360};
  const PlanRequest request{.frame = {854, 480}};
  EXPECT_EQ(plan_memory({&model}, settings, request, gpu_with(45)).models.front().tile,
            settings.tiles.tile);
  ::testing::internal::CaptureStderr();
  EXPECT_LT(plan_memory({&model}, settings, request, gpu_with(8)).need.device, 8 * kPlanGB);
  EXPECT_THAT(::testing::internal::GetCapturedStderr(), HasSubstr("--tile does not fit"));
}

/// A mock that reports the memory cost of FlashVSR+ Turbo, and loads no weights.
struct StatedFlashVsr final : model::ClipModel, model::StreamingModel {
  at::Tensor upscale(const at::Tensor&) override { return {}; }
  c10::Device device() const override { return c10::Device(c10::kCUDA, 0); }
  model::ClipRules rules() const override { return {}; }
  std::int64_t peak_bytes(std::int64_t, std::int64_t, std::int64_t) const override { return 0; }
  std::string description() const override { return "stated"; }

  std::unique_ptr<SceneModel> stream(const SceneSettings&, bool) override { return nullptr; }
  model::StreamBytes stream_bytes(const model::TilePlan& tiles, bool on_host) const override {
    return flashvsr::stream_bytes(published, {device(), at::kBFloat16}, tiles, on_host);
  }
  std::unique_ptr<model::ClipModel> runs(const SceneSettings&) override {
    auto clips = std::make_unique<StatedCostModel>();
    clips->stated = {.size_step = 32, .min_size = 32, .tile_overlap = 32};
    clips->per_pixel = 64'000;
    return clips;
  }
  std::vector<std::int64_t> run_lengths() const override { return {77, 29, 13}; }

  flashvsr::Settings published = flashvsr::published_settings("plus-turbo");
};

TEST(MemoryPlanner, FlashVsrStreamsIfItCanAndPinsAtMostHalfOfTheRam) {
  StatedFlashVsr model;
  const auto plan = [&](double free_gb, std::int64_t host_gb) {
    const MemoryPlan made =
        plan_memory({&model}, {}, {.frame = {854, 480}}, gpu_with(free_gb, host_gb));
    EXPECT_LE(made.need.pinned, host_gb * kPlanGB / 2);
    return made.models.front();
  };
  EXPECT_EQ(plan(45, 64), (ModelPlan{0, 0, {864, 480}, 1, false}));
  EXPECT_EQ(plan(21, 64), (ModelPlan{0, 0, {864, 480}, 1, true}));
  EXPECT_EQ(plan(21, 16).chunk, 77);
  EXPECT_GT(plan(4.3, 16).tiles, 4);
}

}  // namespace
}  // namespace oasis::infer
