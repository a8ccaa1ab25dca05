// A pattern defined by an expression works in the unmodified programs.
#ifdef OASIS_WITH_MEDIA
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "../forked_programs.h"
#include "../tiny_training.h"
#include "support/paths.h"

namespace oasis::train {
namespace {

using ::testing::HasSubstr;

class ExpressionPrograms : public testing::ForkingTest {
 protected:
  static constexpr const char* kDefinition = "  strided: \"dt % 2 == 0 and abs(dx) <= 1\"\n";

  ExpressionPrograms() {
    model::initialise_model_folder(folder_ / "start", testing::smallest_model(), 3);
    make_clip("videos/a.mkv",
              "-i " + test::source_dir() + "/samples/sample.mp4 -s 64x64 -frames:v 5 -c:v ffv1");
    make_clip("in.mkv", "-i videos/a.mkv -s 16x16 -c:v ffv1");
    write_file("train.yaml",
               "output: run\nstart: start\nhead_map: routing/head_map.yaml\nprecision: fp32\n"
               "degradation: bicubic\nbatch: {global: 1}\ntrain: {parts: all, steps: 2}\n"
               "data: {train: videos, frames: 5, width: 64, height: 64, threads: 1}\n"
               "optimizer: {lr: 0.01, warmup: 0, schedule: constant, ema: off}\n"
               "loss: {latent: off, lpips: off, warp: off}\n");
  }

  int route(const std::string& options) const {
    return shell_forked("oasis-route --videos videos --crop 64x64 --frames 5 --rho 0 " + options);
  }
};

TEST_F(ExpressionPrograms, RouteTrainResumeUpscaleScorePackAndExport) {
  ASSERT_EQ(
      route("--model start --define 'strided=dt % 2 == 0 and abs(dx) <= 1' --patterns strided "
            "--json report.json"),
      0);
  EXPECT_THAT(read_file("routing/head_map.yaml"), HasSubstr(kDefinition));
  EXPECT_THAT(read_file("routing/scores.csv"), HasSubstr(",forward_floor_strided,"));
  EXPECT_THAT(read_file("routing/summary.txt"), HasSubstr("of all pairs: strided "));
  const auto report = nlohmann::json::parse(read_file("report.json"));
  EXPECT_GT(report["heads"]["strided"], 0);
  EXPECT_EQ(report["flops_fraction"], 0.5 * 10 / 16);
  EXPECT_GE(report["computed_pairs_fraction"]["strided"], report["flops_fraction"]);

  ASSERT_EQ(shell_forked("oasis-train --config train.yaml"), 0);
  ASSERT_EQ(shell_forked("oasis-train --config train.yaml --set train.steps=4 --resume"), 0);
  ASSERT_EQ(shell_forked("oasis-train --config train.yaml --set train.steps=4 --set output=whole"),
            0);
  EXPECT_EQ(read_file("run/model/dit.safetensors"), read_file("whole/model/dit.safetensors"));
  EXPECT_THAT(read_file("run/model/head_map.yaml"), HasSubstr(kDefinition));

  const std::string upscale = "oasis-infer in.mkv --codec ffv1 --offline --model ";
  ASSERT_EQ(shell_forked(upscale + "run/model out.mkv"), 0);
  EXPECT_EQ(shell_forked("oasis-eval out.mkv videos/a.mkv --metrics psnr"), 0);
  EXPECT_EQ(
      shell_forked("mkdir -p set/lq set/hq && cp in.mkv set/lq/a.mkv && cp videos/a.mkv set/hq && "
                   "oasis-eval --model run/model --dataset set --output scores --metrics psnr"),
      0);
  ASSERT_EQ(shell_forked("oasis-convert pack run/model packed && "
                         "oasis-convert export --to diffusers --model run/model --out exported"),
            0);
  EXPECT_THAT(read_file("packed/head_map.yaml"), HasSubstr(kDefinition));
  EXPECT_THAT(read_file("exported/head_map.yaml"), HasSubstr(kDefinition));

  // A pattern that the model defines can be named as a routing candidate, and is also a candidate
  // when training routes again.
  EXPECT_EQ(route("--model run/model --patterns strided --out again"), 0);
  EXPECT_THAT(read_file("again/head_map.yaml"), HasSubstr(kDefinition));
  ASSERT_EQ(
      shell_forked("oasis-train --config train.yaml --set start=run/model --set head_map=start "
                   "--set rho=0.5 --set output=rerouted"),
      0);
  EXPECT_THAT(read_file("rerouted/routing/scores.csv"), HasSubstr(",forward_floor_strided,"));

  ASSERT_EQ(shell("cp -r run/model bad && sed -i 's/dt % 2/2 % dt/' bad/head_map.yaml"), 0);
  EXPECT_EQ(shell_forked(upscale + "bad bad.mkv"), 2);
  EXPECT_THAT(said(), HasSubstr("column 3: division by zero"));
}

TEST_F(ExpressionPrograms, BadDefinitionsAreUsageErrors) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"--define 'a=dt +'", "column 5"},
      {"--define 'a=dt > 0'", "attends to no key"},
      {"--define 'dt < 1'", "NAME=EXPRESSION"},
      {"--define a=1 --define a=2", "already a candidate"},
      {"--define a=1 --patterns window", "not among --patterns"}};
  for (const auto& [options, message] : cases) {
    EXPECT_EQ(route("--model start " + options), 2) << options;
    EXPECT_THAT(said(), HasSubstr(message));
  }
}

}  // namespace
}  // namespace oasis::train
#endif
