// Runs, packed samples and studies that a release began continue from where they stopped.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <nlohmann/json.hpp>

#include "model/oasis/model_description.h"
#include "oasis/routing/head_scores.h"
#include "released.h"
#include "support/paths.h"

namespace oasis::compat {
namespace {

class Unfinished : public Released {
 protected:
  Unfinished() {
    fs::copy(kept("unfinished"), folder_, fs::copy_options::recursive);
    if (!fs::exists(kept("start"))) return;
    for (const char* name : {"start", "set"}) copied(name);
  }

  void resume(const std::string& run, const std::string& options = "") const {
    ASSERT_TRUE(succeeds(fmt::format(
        "oasis-train --config {}.yaml --resume --device cpu --threads 1 {}", run, options)));
    EXPECT_THAT(said(), testing::HasSubstr("resuming from step"));
  }

  void expect_released_losses(const std::string& run) const {
    SCOPED_TRACE(run);
    resume(run, "--set train.steps=3");
    resume(run);  // this time from a checkpoint that the current program wrote
    expect_losses_of_4_steps(folder_ / run / "log.csv", folder_ / (run + ".csv"));
  }
};

TEST_P(Unfinished, ARunFromWanMiniResumes) {
  fs::copy(test::source_dir() + "/models/wan-mini", folder_ / "mini/start",
           fs::copy_options::recursive | fs::copy_options::skip_existing);
  ASSERT_TRUE(succeeds("oasis-convert pack mini step2"));
  EXPECT_EQ(said().find("mini/start, unchanged") != std::string::npos, !has_hashes_of_start())
      << said();
  EXPECT_EQ(read_file("step2/head_map.yaml"), without_note(read_file("mini/head_map.yaml")));
  expect_released_losses("mini");
}

TEST_P(Unfinished, PretrainingResumes) {
  EXPECT_EQ(execute("oasis-convert pack pretrain out"), 2);
  EXPECT_THAT(said(), testing::HasSubstr("checkpoint of pretraining"));
  for (const char* run : {"autoencoder", "pretrain", "decoder"}) expect_released_losses(run);
}

TEST_P(Unfinished, ALookAlikeOfAValidationClipIsTreatedAsInItsRelease) {
  const char* clips = GetParam() == "8480a6e9" ? "1 clips to train on" : "2 clips to train on";
  expect_released_losses("lookalike");
  EXPECT_THAT(said(), testing::HasSubstr(clips));
  ASSERT_TRUE(succeeds("oasis-data pack packed --config lookalike.yaml --samples 2"));
  EXPECT_THAT(said(), testing::HasSubstr(clips));
}

TEST_P(Unfinished, ARunKeepsTheWarpLossOfItsRelease) {
  resume("warp");  // The losses are not compared, because they depend on OpenCV's optical flow.
  const std::string state = read_file("warp/checkpoints/step-00000004/state.json");
  EXPECT_THAT(state, testing::HasSubstr(" warp: 0.1,"));
  EXPECT_THAT(said(), testing::Not(testing::HasSubstr("changed since step 2: loss.")));
}

TEST_P(Unfinished, AStudyIsScoredAgainFromItsModels) {
  // The fixture lacks the trained models, so another one takes their place.
  for (const char* model : {"study/warp/seed0/last/model", "study/warp/seed1/last/model"}) {
    fs::copy(folder_ / "start", folder_ / model);
  }
  const std::string table = read_file("study/table.md");
  ASSERT_EQ(shell("OASIS_BIN_DIR=" + test::bin_dir() + " " + test::source_dir() +
                  "/scripts/ablate study "
                  "warp.yaml --hq set/hq --lq set/lq/seed0 --seeds 2 --threads 1"),
            0)
      << said();
  EXPECT_THAT(said(), testing::ContainsRegex("seed1/last +1 +4\n.*\nset +warp +[0-9.]+ ± 0.00 "));
  EXPECT_EQ(read_file("study/table-of-crops.md"), table);
}

INSTANTIATE_TEST_SUITE_P(, Unfinished, testing::Values("8480a6e9", "be821bc3"), commit_of);

class SecondStage : public Unfinished {};

TEST_P(SecondStage, ResumesFromTheModelOfAnotherRun) {
  copied("run");
  expect_released_losses("second");
}

INSTANTIATE_TEST_SUITE_P(, SecondStage, testing::Values("be821bc3"), commit_of);

class OwnStart : public Unfinished {};

TEST_P(OwnStart, ARunWithTheEquivarianceLossResumesWithoutItsFirstStage) {
  EXPECT_TRUE(succeeds("oasis-convert pack equivariance step2"));
  expect_released_losses("equivariance");
}

INSTANTIATE_TEST_SUITE_P(, OwnStart, testing::Values("6c8dceb2"), commit_of);

class LatentLoss : public Unfinished {};

TEST_P(LatentLoss, AValidatedRunResumesToTheWeightsOfItsRelease) {
  expect_released_losses("latent");
  // Another CPU may round differently.
  EXPECT_LT(distance("dit_after_4_steps.safetensors", "latent/model/dit.safetensors"), 1e-2);
  const auto about = model::read_model_description(folder_ / "latent/model");
  EXPECT_EQ(about.timestep, 556);
  EXPECT_EQ(about.overlap, 2);
  EXPECT_EQ(about.lq_filter, model::LqFilter::bilinear);
}

// The release gave its flat validation clip full weight, and scored step 0 with the run's timestep.
TEST_P(LatentLoss, ScoresOfTheReleaseAreNotComparedWithNewOnes) {
  const std::string best = read_file("latent/best/model.yaml");
  resume("latent");
  EXPECT_EQ(read_file("latent/best-before-4/model.yaml"), best);
  EXPECT_THAT(read_file("latent/best/model.yaml"), testing::HasSubstr(": 4 steps"));
  EXPECT_THAT(said(), testing::Not(testing::HasSubstr("its start model: validation")));
}

INSTANTIATE_TEST_SUITE_P(, LatentLoss, testing::Values("d0a70380"), commit_of);

class Validated : public Unfinished {};

TEST_P(Validated, ARunResumesWithItsClipsBestModelAndStartScore) {
  set_times(folder_ / "videos");
  expect_released_losses("validated");
  EXPECT_FALSE(fs::exists(folder_ / "validated/best-before-4"));
  EXPECT_THAT(said(), testing::Not(testing::HasSubstr("has changed")));
  ASSERT_TRUE(succeeds("oasis-train --config validated.yaml --resume --json now.json"));
  const auto now = nlohmann::json::parse(read_file("now.json")).at("comparison");
  const auto then = nlohmann::json::parse(read_file("whole.json")).at("comparison");
  EXPECT_EQ(now.at("verdict"), then.at("verdict"));
  EXPECT_NEAR(now.at("start").get<double>(), then.at("start").get<double>(), 1e-6);
}

TEST_P(Validated, ItsBestGainSignalsNoDivergenceAndAnEditedDegradationIsNoticed) {
  write_file("resize.yaml", "degradation: {scale: 4, pipeline: [{op: resize_to_target}]}");
  ASSERT_EQ(
      shell(R"(sed -i 's/"best_gain": [^,]*/"best_gain": 60/' validated/checkpoints/*/state.json)"),
      0);
  ASSERT_TRUE(
      succeeds("oasis-train --config validated.yaml --threads 1 --resume --set train.steps=13"));
  EXPECT_THAT(said(), testing::Not(testing::HasSubstr("diverging")));
  EXPECT_THAT(said(), testing::HasSubstr("resize.yaml has changed since step 2"));
}

TEST_P(Validated, OutputsOfAnAutomaticChoiceCountAsFinished) {
  set_times(folder_ / "photos");
  const auto written = fs::last_write_time(folder_ / "upscaled/a.png");
  for (const std::string model : {"", " --model auto"}) {
    EXPECT_TRUE(succeeds("oasis-infer photos upscaled --offline --device cpu --resume" + model));
  }
  EXPECT_TRUE(fs::last_write_time(folder_ / "upscaled/a.png") == written);
}

INSTANTIATE_TEST_SUITE_P(, Validated, testing::Values("09519b27"), commit_of);

class Reproduced : public Unfinished {};

TEST_P(Reproduced, TheScriptContinuesInStage2) {
  const std::string stage1 = read_file("runs/mini-stage1/log.csv");
  ASSERT_EQ(shell(R"(grep -rl FOLDER runs | xargs -r sed -i "s#FOLDER#$PWD#g")"), 0) << said();
  ASSERT_EQ(run_script("reproduce mini videos --device cpu $(cat settings.txt)",
                       {"oasis-train", "oasis-infer", "oasis-eval"}),
            0)
      << said();
  EXPECT_THAT(said(), testing::HasSubstr("resuming from step 2"));
  EXPECT_EQ(read_file("runs/mini-stage1/log.csv"), stage1);
  expect_losses_of_4_steps(folder_ / "runs/mini-stage2/log.csv", folder_ / "stage2.csv");
}

INSTANTIATE_TEST_SUITE_P(, Reproduced, testing::Values("b1e93ba6", "b08a029c"), commit_of);

class Unhashed : public Unfinished {};

TEST_P(Unhashed, MarksWithoutAModelMatchBothRequestsButNoCopy) {
  const std::string batch = "oasis-infer clips upscaled --offline --device cpu";
  EXPECT_EQ(execute(batch), 6) << said();
  set_times(folder_ / "clips");
  for (const char* model : {"", " --model auto"}) {
    EXPECT_TRUE(succeeds(batch + model));
    EXPECT_THAT(said(), testing::ContainsRegex("done before +2"));
  }
}

TEST_P(Unhashed, StatisticsOfVideosAreKeptAndThoseOfFoldersAreNot) {
  const std::string list = read_file("routing/videos.txt");
  ASSERT_TRUE(
      succeeds("oasis-route --model base --videos routed --frames 5 --out routing --device cpu "
               "--precision fp32"));
  EXPECT_THAT(said(), testing::HasSubstr("2 videos (1 from an earlier run"));
  EXPECT_THAT(read_file("routing/videos.txt"), testing::StartsWith("frames\tsha256:"));
  EXPECT_THAT(read_file("routing/videos.txt"), testing::EndsWith(list.substr(list.find('\n'))));
}

INSTANTIATE_TEST_SUITE_P(, Unhashed, testing::Values("b1e93ba6"), commit_of);

/// The release stored content hashes. The inputs here are copies, with other paths and times.
class Hashed : public Unfinished {};

TEST_P(Hashed, AJobResumesOnlyWithTheSameContent) {
  const std::string options =
      " job/out.mkv --offline --device cpu --precision fp32 --codec ffv1 --resume --part-frames 2";
  make_clip("a.mkv", "-i clips/a.mkv -vf negate -c:v ffv1 -pix_fmt bgr0");
  EXPECT_EQ(execute("oasis-infer a.mkv" + options), 2) << said();
  ASSERT_TRUE(succeeds("oasis-infer clips/a.mkv" + options));
  EXPECT_THAT(said(), testing::HasSubstr("resuming after 2 finished frames"));
  // Rounding may differ by one code value.
  EXPECT_LT(difference(folder_ / "job/out.mkv", folder_ / "job/whole.mkv").most, 1.5);
}

TEST_P(Hashed, TheOutputsOfABatchCountAsFinished) {
  EXPECT_TRUE(succeeds("oasis-infer clips upscaled --offline --device cpu"));
  EXPECT_THAT(said(), testing::ContainsRegex("done before +2"));
}

TEST_P(Hashed, OutputScoreStatisticsAreReused) {
  static_assert(routing::Score::output != routing::Score::forward_floor);  // new in its headers
  const std::string scores = read_file("routing/scores.csv");
  ASSERT_TRUE(fs::remove(folder_ / "routing/scores.csv"));
  ASSERT_TRUE(
      succeeds("oasis-route --model base --videos routed --frames 5 "
               "--score output --out routing --device cpu --precision fp32"));
  EXPECT_THAT(said(), testing::HasSubstr("2 videos (2 from an earlier run"));
  EXPECT_EQ(read_file("routing/scores.csv"), scores);
}

TEST_P(Hashed, ARunWithADiscriminatorResumesOnItsPackedSamples) {
  expect_released_losses("adversarial");
}

INSTANTIATE_TEST_SUITE_P(, Hashed, testing::Values("b08a029c"), commit_of);

}  // namespace
}  // namespace oasis::compat
