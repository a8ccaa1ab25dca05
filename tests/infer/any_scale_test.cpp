#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "infer/image_bands.h"
#include "infer/output_frame.h"
#include "infer/planned_scenes.h"
#include "model/bicubic_x4.h"
#include "noise_video.h"
#include "oasis/core/error.h"
#include "support/temporary_folder.h"

namespace oasis::infer {
namespace {

/// Repeats each pixel `scale` times along both sides, then applies a gain and an offset.
class ScaledStandIn : public model::ClipModel {
 public:
  ScaledStandIn(std::int64_t factor, bool per_frame) : factor_(factor), per_frame_(per_frame) {}

  at::Tensor repeated(const at::Tensor& frames) const {
    return frames.repeat_interleave(factor_, -2).repeat_interleave(factor_, -1);
  }
  at::Tensor upscale(const at::Tensor& lq) override {
    const at::Tensor result = gain * repeated(lq) + offset;
    return mixes_frames ? 0.5 * (result + result.mean(2, /*keepdim=*/true)) : result;
  }
  c10::Device device() const override { return at::kCPU; }
  model::ClipRules rules() const override { return {.frames_alone = per_frame_, .scale = factor_}; }
  std::int64_t peak_bytes(std::int64_t, std::int64_t, std::int64_t) const override { return 0; }
  std::string description() const override { return "stand-in"; }

  double gain = 1;
  double offset = 0;
  bool mixes_frames = false;

 private:
  std::int64_t factor_;
  bool per_frame_;
};

at::Tensor planes_of_frame(const media::Frame& frame) {
  return at::tensor(frame.rgb).view({3, frame.height, frame.width});
}

double largest_gap(const at::Tensor& a, const at::Tensor& b) {
  return a.sizes() == b.sizes() ? (a - b).abs().max().item<double>() : 1e9;
}

TEST(AnyScale, FramesPassThroughChunksAndTiles) {
  const auto video = noise_video(7, 37, 23);
  for (const std::int64_t scale : {1, 2, 3, 8}) {
    for (const bool per_frame : {false, true}) {
      ScaledStandIn network(scale, per_frame);
      SceneSettings scene = settings_of(5, 2, {24, 16});
      scene.stabilise = false;
      EXPECT_EQ(make_scene_model(network, scene)->scale(), scale);
      UpscaleReport report;
      const auto frames =
          upscale_video(network, video, scene, &report, {.output = {}, .source_colors = true});
      EXPECT_GT(report.tiles, 1);
      ASSERT_EQ(frames.size(), video.size());
      for (std::size_t i = 0; i < video.size(); ++i) {
        const at::Tensor expected = network.repeated(planes_of_frame(video[i]));
        EXPECT_LT(largest_gap(planes_of_frame(frames[i]), expected), 1e-5) << scale;
      }
    }
  }
}

TEST(AnyScale, AChangedAreaIsStabilisedInItsPlace) {
  auto video = noise_video(1, 128, 96);
  video.push_back(video.front());
  at::from_blob(video[1].rgb.data(), {3, 96, 128}).narrow(1, 64, 8).narrow(2, 88, 8).fill_(1);
  for (const std::int64_t scale : {1, 2, 3}) {
    ScaledStandIn network(scale, true);
    const auto frames = upscale_video(network, video, {});
    const at::Tensor error =
        planes_of_frame(frames.at(1)) - network.repeated(planes_of_frame(video[1]));
    EXPECT_LT(error.abs().mean().item<double>(), 0.005) << scale;
    const at::Tensor square =
        error.narrow(1, 64 * scale, 8 * scale).narrow(2, 88 * scale, 8 * scale);
    EXPECT_LT(square.abs().max().item<double>(), 0.05) << scale;
  }
}

TEST(AnyScale, StrengthRunsFromBicubicToTheResult) {
  torch::manual_seed(1);
  const at::Tensor lq = at::rand({3, 9, 11});
  for (const std::int64_t scale : {1, 2, 3, 8}) {
    const at::Tensor result = at::rand({3, 9 * scale, 11 * scale});
    const at::Tensor bicubic =
        at::upsample_bicubic2d(lq.unsqueeze(0), {9 * scale, 11 * scale}, false)[0].clamp(0, 1);
    EXPECT_LT(largest_gap(apply_strength(lq, result, 0), bicubic), 1e-5) << scale;
    EXPECT_LT(largest_gap(apply_strength(lq, result, 1), result), 1e-6) << scale;
  }
  const at::Tensor restored = at::rand_like(lq);
  EXPECT_LT(largest_gap(apply_strength(lq, restored, 0.5), (lq + restored) / 2), 1e-6);
}

TEST(ColorFix, WorksForEveryModelInVideosAndImages) {
  const auto video = noise_video(1, 40, 24);
  const at::Tensor source = planes_of_frame(video[0]);
  const at::Tensor bicubic = model::bicubic_upscale(source.view({1, 3, 1, 24, 40}), 2).squeeze(2);
  for (const bool per_frame : {false, true}) {
    ScaledStandIn network(2, per_frame);
    network.gain = 0.5;
    network.offset = 0.2;
    const at::Tensor own = (network.upscale(source * 2 - 1).unsqueeze(0) + 1) / 2;
    for (const std::string name : {"none", "wavelet", "adain"}) {
      SceneSettings scene;
      scene.color_fix = name;
      const at::Tensor expected =
          frame_ops::fix_colors(own, bicubic, frame_ops::color_fix_from(name))[0];
      const at::Tensor frame = planes_of_frame(upscale_video(network, video, scene).at(0));
      EXPECT_LT(largest_gap(frame, expected), 1e-5) << name;
      EXPECT_NEAR((frame - bicubic[0]).mean().item<double>(), name == "none" ? 0.1 : 0, 0.005);

      const auto scenes = make_scene_model(network, scene);
      ImageBands bands(*scenes, network.rules(), source, {.output = {80, 48}});
      EXPECT_LT(largest_gap(bands.next(), frame), 1e-6) << name;
    }
    SceneSettings unknown;
    unknown.color_fix = "sepia";
    EXPECT_THROW(make_scene_model(network, unknown), Error);
  }
}

TEST(Chain, HasTheScaleOfItsSecondModel) {
  const at::Tensor frame = at::rand({3, 16, 24});
  for (const std::int64_t scale : {1, 2, 3}) {
    ScaledStandIn first(scale, true), second(2, true);
    first.gain = 0.5;
    const auto chain = make_budgeted_scenes({&first, &second}, {});
    EXPECT_EQ(chain->scale(), 2);
    chain->begin({});
    EXPECT_LT(largest_gap(chain->push(frame).at(0), 0.5 * second.repeated(frame) + 0.25), 1e-6);
  }
  ScaledStandIn upscaler(2, true), restorer(1, true);
  EXPECT_THROW(make_budgeted_scenes({&upscaler, &restorer}, {}), Error);
}

TEST(Chain, ResumesWithTheFramesOfAnUninterruptedRun) {
  torch::manual_seed(2);
  const at::Tensor still = at::rand({3, 16, 24}) * 0.5 + 0.25;
  const auto frames = (still + 0.01 * at::randn({14, 3, 16, 24})).unbind(0);
  SceneSettings settings = settings_of(5, 2, {});
  const test::TemporaryFolder parts;
  settings.parts = parts.path();
  settings.part_frames = 4;
  for (const bool per_frame : {true, false}) {
    ScaledStandIn restorer(1, true), upscaler(2, per_frame);
    restorer.gain = 0.5;
    upscaler.mixes_frames = true;
    const auto run = [&](std::int64_t done) {
      const auto chain = make_budgeted_scenes({&restorer, &upscaler}, settings);
      chain->begin({0, done});
      std::vector<at::Tensor> results;
      for (const at::Tensor& frame : frames) {
        for (const at::Tensor& result : chain->push(frame)) results.push_back(result.clone());
      }
      for (const at::Tensor& result : chain->end()) results.push_back(result);
      return at::stack(results);
    };
    const at::Tensor all = run(0);
    for (const std::int64_t done : {4, 8, 12}) {
      EXPECT_EQ(largest_gap(run(done), all.slice(0, done)), 0) << per_frame << ", " << done;
    }
  }
}

}  // namespace
}  // namespace oasis::infer
