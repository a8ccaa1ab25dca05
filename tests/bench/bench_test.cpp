#include <gtest/gtest.h>
#include <torch/types.h>

#include "../flashvsr/published_folder.h"
#include "bench/benchmarks.h"
#include "oasis/core/error.h"

namespace oasis::bench {
namespace {

const Machine kOnce{c10::kCPU, c10::kFloat, 1};

std::vector<std::string> names_of(const Json& rows) {
  std::vector<std::string> names;
  for (const Json& row : rows) names.push_back(row.at("name"));
  return names;
}

TEST(Measure, PeakIsTheMostThatWasHeldAtOnce) {
  const auto one_after_the_other = [] {
    for (int i = 0; i < 3; ++i) at::empty({1000});
  };
  const auto together = [] { const at::Tensor a = at::empty({1000}), b = at::empty({500}); };
  EXPECT_EQ(peak_bytes(c10::kCPU, one_after_the_other), 4000);
  EXPECT_EQ(peak_bytes(c10::kCPU, together), 6000);
}

TEST(Measure, RaftHasTheRowThatTheComparisonReads) {
  const Json rows = measure_raft({.width = 70, .height = 64}, kOnce).at("passes");
  ASSERT_EQ(names_of(rows), std::vector<std::string>{"flow"});
  EXPECT_GT(rows[0].at("median_seconds"), 0);
}

TEST(Measure, RowsHaveMedianAndRate) {
  const Json row = timed_row("a", {4, 1, 2, 3}, 5 * kGiga);
  EXPECT_EQ(row.at("median_seconds"), 2.5);
  EXPECT_EQ(row.at("min_seconds"), 1);
  EXPECT_EQ(row.at("gflop_per_second"), 2);
}

TEST(Measure, LongestOperatorsDoNotCountWhatTheyCall) {
  const at::Tensor large = at::rand({900, 900}), input = at::rand({1, 64, 40, 40});
  const at::Tensor weight = at::rand({32, 64, 3, 3});
  const Profile profile = profile_of(c10::kCPU, [&] {
    at::matmul(large, large);
    at::conv2d(input, weight);
  });
  const Json& rows = profile.longest;
  EXPECT_EQ(rows.front().at("name"), "aten::mm");  // inside of aten::matmul
  EXPECT_EQ(rows.front().at("calls"), 1);
  const auto names = names_of(rows);
  EXPECT_TRUE(std::any_of(names.begin(), names.end(), [](const std::string& name) {
    return name.ends_with("convolution 1x64x40x40 32x64x3x3");
  })) << rows.dump(1);
}

TEST(Measure, BusyTimeCountsOverlappingEventsOnce) {
  const at::Tensor matrix = at::rand({64, 64});
  const Profile profile = profile_of(c10::kCPU, [&] { at::matmul(matrix, matrix); });
  // The rows leave out what an operator calls, so they cover each moment at most once.
  double listed = 0;
  for (const Json& row : profile.longest) listed += row.at("seconds").get<double>();
  EXPECT_NEAR(profile.busy_seconds, listed, 0.1 * listed);
}

TEST(Benchmarks, ModelAndAttentionGiveARowForEachPart) {
  ModelBench model;
  model.width = model.height = 32;
  model.frames = 5;
  const Json stages = measure_model(model, kOnce).at("stages");
  EXPECT_EQ(names_of(stages), (std::vector<std::string>{"project", "dit", "decode", "all"}));
  AttentionBench attention;
  attention.grid = {3, 20, 20};
  attention.heads = 2;
  attention.head_dim = 16;
  attention.dense_seconds = 1e-6;
  attention.masked = true;
  attention.libtorch = true;
  const Json kinds = measure_attention(attention, kOnce).at("kinds");
  EXPECT_LT(kinds[0].at("share_of_queries"), 1);
  EXPECT_EQ(kinds[1].at("name"), "LibTorch global");
  EXPECT_EQ(kinds[1].at("gflop"), kinds[0].at("gflop"));
  EXPECT_EQ(kinds[3].at("share_of_queries"), 1);
  EXPECT_EQ(kinds.back().at("name"), "masked window");
  EXPECT_EQ(kinds.back().at("gflop"), kinds[3].at("gflop"));
}

TEST(Benchmarks, ModelCanRunOnceAndStopAfterAStage) {
  ModelBench model;
  model.width = model.height = 32;
  model.frames = 5;
  model.once = true;
  model.last_stage = "dit";
  const Json report = measure_model(model, kOnce);
  EXPECT_EQ(names_of(report.at("stages")), (std::vector<std::string>{"project", "dit", "all"}));
  const Json& dit = report.at("stages")[1];
  EXPECT_EQ(dit.at("median_seconds"), dit.at("first_seconds"));
  EXPECT_GE(dit.at("user_cpu_seconds"), 0);
  EXPECT_FALSE(dit.contains("peak_bytes"));
  EXPECT_FALSE(report.contains("output_megapixels_per_second"));
  model.last_stage = "encode";
  EXPECT_THROW(measure_model(model, kOnce), Error);
}

TEST(Benchmarks, FlashVsrIsMeasuredInTheMiddleOfAVideo) {
  const flashvsr::testing::PublishedFolder published;
  ModelBench options;
  options.model.model = published.converted("plus-turbo");
  options.model.random = false;
  options.width = options.height = 30;
  const Json report = measure_model(options, kOnce);
  EXPECT_EQ(names_of(report.at("stages")),
            (std::vector<std::string>{"project", "dit", "decode", "all"}));
  EXPECT_EQ(report.at("frames"), 16);
  EXPECT_EQ(report.at("lq_size"), (Json{32, 32}));
  EXPECT_EQ(names_of(report.at("for_16_frames")).back(), "3840x2176");
}

TEST(Benchmarks, ConvolutionsAreMeasuredInTwoWaysOnTheCpu) {
  const Json rows = measure_convolutions({16, 16}, kOnce).at("convolutions");
  EXPECT_EQ(rows.size(), 10U);
  EXPECT_EQ(rows[0].at("gflop"), rows[1].at("gflop"));
}

TEST(Benchmarks, KernelsHaveOnlyTheirPlainFormsOnTheCpu) {
  const Json rows = measure_kernels(kOnce).at("kernels");
  EXPECT_EQ(rows[1].at("name"), "modulated_norm_backward");
  EXPECT_EQ(rows.back().at("name"), "stabiliser");
  for (const Json& row : rows) {
    EXPECT_GT(row.value("plain_seconds", 0.0), 0) << row;
    EXPECT_FALSE(row.contains("fused_seconds")) << row;
    EXPECT_NE(row.contains("gb_per_second"), row.contains("tflop_per_second")) << row;
  }
}

TEST(Benchmarks, TrainingStepIsMeasuredPartByPart) {
  TrainStepBench options;
  options.config.data.frames = 5;
  options.config.data.width = options.config.data.height = 64;
  options.config.loss.flow = train::FlowKind::off;
  options.profile = true;
  const Json report = measure_train_step(options, kOnce);
  EXPECT_TRUE(report.at("finite").get<bool>());
  double whole = 0;
  for (const Json& part : report.at("parts")) {
    whole += part.at("calls").get<double>() * part.at("median_seconds").get<double>();
  }
  EXPECT_DOUBLE_EQ(report.at("step_seconds"), whole);
  EXPECT_GT(report.at("peak_bytes"), report.at("parts")[1].at("peak_bytes"));
  EXPECT_GT(report.at("profiled_seconds"), 0);
  EXPECT_FALSE(report.at("profile").empty());
  EXPECT_FALSE(report.contains("gpu_busy_seconds"));
}

#ifdef OASIS_WITH_MEDIA
TEST(Benchmarks, DegradationIsMeasuredByOperator) {
  DegradeBench options;
  options.draws = 3;
  options.frames = 3;
  options.width = options.height = 64;
  options.threads = 2;
  const Json report = measure_degradation(options);
  EXPECT_GT(report.at("operators").size(), 5U);
  EXPECT_GE(report.at("seconds_of_90_percent"), report.at("median_seconds"));
}
#endif

}  // namespace
}  // namespace oasis::bench
