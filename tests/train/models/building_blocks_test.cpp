// Tests the parts of the public API that go beyond what training itself uses.
#include <gtest/gtest.h>
#include <torch/types.h>

#include <memory>
#include <opencv2/core.hpp>
#include <vector>

#include "../lossless_clip.h"
#include "../tiny_training.h"
#include "degrade/pipeline.h"
#include "oasis/core/error.h"
#include "oasis/data/video_source.h"
#include "oasis/model/network.h"
#include "oasis/routing/routing_model.h"

namespace oasis::train {
namespace {

TEST(BuildingBlocks, NetworkAgreesWithInferenceAndIsDifferentiable) {
  const testing::Scratch scratch;
  model::ModelDescription about = testing::smallest_model();
  about.head_map = nn::all_global(1, 2);
  about.head_map->layers = {{"window:1x1x1", "intra"}};
  model::initialise_model_folder(scratch / "model", about, 3);
  testing::wake_last_layer(scratch / "model", "dit.safetensors", "");
  testing::wake_last_layer(scratch / "model", "decoder.safetensors", "");
  const at::Tensor lq = testing::WavesSource().sample(0).lq.unsqueeze(0);

  const auto network = model::Network::load(scratch / "model");
  const auto all_global = model::Network::load(scratch / "model", {}, model::WeightsChoice::raw);
  const at::Tensor z_l = network.project(lq);
  EXPECT_FALSE(at::allclose(network.restore(z_l), all_global.restore(z_l)));
  EXPECT_TRUE(at::allclose(network.forward(lq),
                           model::load_clip_model(scratch / "model", {})->upscale(lq), 1e-4, 1e-5));

  for (const auto& item : network.parameters()) item.second.requires_grad_();
  network.forward(lq).square().mean().backward();
  EXPECT_EQ(network.parameters().front().first, "projector.proj.weight");
  EXPECT_GT(network.parameters().front().second.grad().norm().item<double>(), 0);
  EXPECT_TRUE(network.parameters().back().first.starts_with("decoder."));
  EXPECT_THROW(network.forward(lq.narrow(2, 0, 4)), Error);
}

TEST(BuildingBlocks, RoutingModelPosesTheAssignmentProblem) {
  const testing::Scratch scratch;
  model::initialise_model_folder(scratch / "model", testing::smallest_model(), 3);
  routing::RoutingModelOptions options;
  options.scores.patterns = {"intra", "window:9x9x9"};  // the window covers the 2x4x4 grid
  const routing::RoutingModel router(scratch / "model", options);
  const at::Tensor lq = testing::WavesSource().sample(0).lq.unsqueeze(0);

  const auto problem = router.problem({lq, -lq}, routing::Score::leaked_mass);
  EXPECT_EQ(problem.cost, (std::vector<double>{0.5, 1.0}));
  ASSERT_EQ(problem.divergence.sizes(), (at::IntArrayRef{1, 2, 2}));
  EXPECT_GT(problem.divergence.select(2, 0).min().item<double>(), 0.1);
  EXPECT_LT(problem.divergence.select(2, 1).abs().max().item<double>(), 1e-6);
  EXPECT_EQ(routing::assign(problem, routing::budget_policy(0.5)),
            (nn::HeadPatterns{{"intra", "intra"}}));
  EXPECT_THROW(router.problem({}), Error);
  EXPECT_THROW(router.problem({at::cat({lq, lq})}), Error);
}

TEST(BuildingBlocks, PipelineDegradesTensors) {
  const auto pipeline = degrade::Pipeline::for_stage(1);
  const at::Tensor colour = at::tensor({1.0F, 0.0F, -1.0F});
  const at::Tensor hq = colour.view({3, 1, 1, 1}).expand({3, 2, 64, 96});
  const degrade::ClipPair pair = pipeline.apply(hq, {.seed = 1});
  ASSERT_EQ(pair.lq.sizes(), (at::IntArrayRef{3, 2, 16, 24}));
  EXPECT_TRUE(at::allclose(pair.hq, hq, 0, 1e-5));
  const std::vector<cv::Mat> frames(2, cv::Mat(64, 96, CV_32FC3, cv::Scalar(255, 127.5, 0)));
  const cv::Mat last = pipeline.run(frames, degrade::SampleKey{.seed = 1}).lq.back().clone();
  const at::Tensor expected = at::from_blob(last.data, {16, 24, 3}, at::kByte).permute({2, 0, 1});
  EXPECT_TRUE(at::allclose(pair.lq.select(1, 1), expected / 127.5 - 1, 0, 1e-5));
  EXPECT_TRUE(at::equal(pipeline.apply(hq, {.seed = 1}).lq, pair.lq));
  EXPECT_FALSE(at::equal(pipeline.apply(hq, {.seed = 2}).lq, pair.lq));
  EXPECT_THROW(pipeline.apply(hq.narrow(3, 0, 95), {}), Error);
  EXPECT_THROW(pipeline.apply(hq[0], {}), Error);
  EXPECT_THROW(pipeline.apply(hq.to(at::kByte), {}), Error);
}

TEST(BuildingBlocks, VideoSourceIndexesAFolder) {
  const testing::Scratch scratch;
  testing::write_lossless_clip(scratch / "clips/large.mkv", testing::smooth_noise(5, 64, 64, 1));
  testing::write_lossless_clip(scratch / "clips/small.mkv", testing::smooth_noise(5, 16, 16, 2));
  data::VideoSource::Options options;
  options.crop = {.frames = 5, .width = 48, .height = 32};
  const data::VideoSource source(scratch / "clips", scratch / "index.json", options, nullptr);
  EXPECT_EQ(source.epoch_size(), 1U);
  EXPECT_EQ(source.sample(3).lq.sizes(), (at::IntArrayRef{3, 5, 8, 12}));
  options.crop.width = 50;
  EXPECT_THROW(data::VideoSource(scratch / "clips", scratch / "index.json", options, nullptr),
               Error);
}

}  // namespace
}  // namespace oasis::train
