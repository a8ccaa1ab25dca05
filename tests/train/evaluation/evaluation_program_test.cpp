// The section `evaluation` in oasis-train: refusals, resumes, best/ and the reports.
#include "../saved_runs_fixture.h"
#include "oasis/eval/results_file.h"
#include "test_set.h"
#include "train/run/advice.h"
#include "train/run/run_results.h"

namespace oasis::train {
namespace {

class EvaluationProgram : public SavedRuns {
 protected:
  EvaluationProgram() { testing::make_test_set(folder_ / "UDM10"); }

  std::string evaluate(const std::string& options, int status = 0) const {
    return train(
        "--out run --set evaluation.datasets=UDM10 --set train.validate_every=1 " + options,
        status);
  }
  /// Gives UDM10 the published number of clips.
  void complete_set() const {
    expect(0, "for n in $(seq 8); do for d in UDM10/*; do cp $d/a.mkv $d/$n.mkv; done; done");
  }
  std::vector<std::int64_t> scored(const std::string& name = "UDM10/psnr_rgb") const {
    return testing::scored_steps(folder_ / "run", name);
  }
};

TEST_F(EvaluationProgram, WhatCannotBeScoredIsRefusedBeforeTheFirstStepAndByPlan) {
  expect(0, "mkdir real && cp -r UDM10/LQ real && cp -r UDM10 unpaired && rm unpaired/LQ/b.mkv");
  expect(0, "cp -r UDM10 cut && truncate -s -2000 cut/GT/a.mkv");
  const std::map<std::string, std::pair<int, std::string>> refusals = {
      {"evaluation.datasets=absent", {2, "absent  evaluation.datasets"}},
      {"evaluation.datasets=unpaired", {3, "has no LQ clip named b"}},
      {"evaluation.datasets=cut", {3, "GT/a.mkv is damaged"}},
      {"evaluation.datasets=real", {2, "real has no ground truth"}},
      {"evaluation.metrics=psrn", {2, "evaluation.metrics: unknown metric"}},
      {"evaluation.metrics=dover", {2, "oasis-models get dover"}},
      {"evaluation.flow=farneback", {2, "raft"}},
      {"evaluation.frames=5:2", {2, "evaluation.frames: \"5:2\" is not A:B"}},
      {"evaluation.frames=6:9", {3, "has no frames"}},
      {"train.best_metric=UDM10/psnr", {2, "choose from UDM10/psnr_rgb, UDM10/ssim_y"}}};
  for (const auto& [setting, refusal] : refusals) {
    for (const char* mode : {"", " --plan"}) {
      EXPECT_THAT(evaluate("--set " + setting + mode, refusal.first),
                  ::testing::HasSubstr(refusal.second));
    }
  }
  EXPECT_FALSE(exists(folder_ / "run/log.csv"));
  EXPECT_THAT(evaluate("--plan"), ::testing::ContainsRegex("evaluation of UDM10: 33 frames at a "
                                                           "time, untiled.* 147.* for evaluated"));
  EXPECT_THAT(expect(2, "oasis-train --config mini-pretrain.yaml --set evaluation.datasets=UDM10"),
              ::testing::HasSubstr("remove evaluation"));
}

TEST_F(EvaluationProgram, AScoreSelectsBestUntilItsFramesChange) {
  const std::string options = "--set train.best_metric=UDM10/ssim_y --json result.json ";
  complete_set();
  const std::string log = evaluate(options);
  EXPECT_THAT(log, ::testing::ContainsRegex("evaluating step 2: 10/10 clips[^\n]*\nstep 2: UDM10: "
                                            "psnr_rgb [0-9.]+, ssim_y 0.[0-9]+\n"));
  EXPECT_THAT(log, ::testing::Not(::testing::HasSubstr("upscaling")));
  const Curve curve = read_curves(folder_ / "run").at("evaluation/UDM10/ssim_y");
  EXPECT_EQ(step_of_model(folder_ / "run/best"), curve[2].second > curve[1].second ? 2 : 1);
  const auto comparison = read_run_record(folder_ / "run").result.value_or(RunResult()).comparison;
  EXPECT_EQ(comparison.value_or(StartComparison()).metric, "evaluation/UDM10/ssim_y");
  EXPECT_EQ(comparison.value_or(StartComparison()).start, curve[0].second);
  EXPECT_THAT(read_file("run/report.html"), ::testing::HasSubstr("\"paper\":25.63"));
  expect(0, "oasis-eval --compare run/evaluation/UDM10.json run/evaluation/UDM10.json");

  // A copy of the same clips is the same set.
  expect(0, "mkdir copy && cp -r UDM10 copy");
  evaluate(options + "--set train.steps=3 --set evaluation.datasets=copy/UDM10");
  EXPECT_THAT(scored(), ::testing::ElementsAre(0, 1, 2, 3));
  EXPECT_EQ(expect(0, "ls -d run/best*"), "run/best\n");

  EXPECT_THAT(evaluate(options + "--set train.steps=3 --set evaluation.frames=0:5"),
              ::testing::HasSubstr("step 3: the clips of UDM10 or their settings have changed"));
  EXPECT_EQ(expect(0, "ls -d run/best*"), "run/best\nrun/best-before-3\n");
  EXPECT_THAT(read_file("result.json"), ::testing::HasSubstr("\"comparison\":null"));
  EXPECT_THAT(read_file("run/report.html"), ::testing::Not(::testing::HasSubstr("\"paper\":")));
}

TEST_F(EvaluationProgram, PartOfAPublishedSetIsNotComparedWithThePaper) {
  EXPECT_THAT(evaluate(""), ::testing::HasSubstr("not comparable: UDM10 has 10 clips"));
  EXPECT_THAT(read_file("run/report.html"), ::testing::Not(::testing::HasSubstr("\"paper\":")));
}

TEST_F(EvaluationProgram, AMisalignedLqClipIsRefusedBeforeTheFirstStep) {
  expect(
      0,
      "ffmpeg -v error -y -i UDM10/GT/a.mkv -vf crop=64:48,scale=16:12 -c:v ffv1 UDM10/LQ/a.mkv");
  EXPECT_THAT(evaluate("", 3), ::testing::ContainsRegex(
                                   "check_content=false: [^\n]*LQ/a.mkv [^\n]*fits the centre"));
  EXPECT_THAT(said(), ::testing::Not(::testing::HasSubstr("--align")));
  evaluate("--set data.check_content=false");
  EXPECT_THAT(scored(), ::testing::ElementsAre(0, 1, 2));
}

TEST_F(EvaluationProgram, TheLengthsOfASetAreCheckedOnlyWhileItIsNewToTheRun) {
  const auto lengthen = [this](int frames) {
    make_clip("UDM10/GT/a.mkv",
              fmt::format("-y -f lavfi -i testsrc2=size=64x64 -frames:v {} -c:v ffv1", frames));
  };
  lengthen(23);
  const auto names_keys = ::testing::AllOf(
      ::testing::HasSubstr("evaluation.frames, or pass --set data.check_content=false"),
      ::testing::Not(::testing::HasSubstr("--align")));
  EXPECT_THAT(evaluate("", 3), names_keys);
  evaluate("--set data.check_content=false");
  evaluate("--set train.steps=3");
  EXPECT_THAT(scored(), ::testing::ElementsAre(0, 1, 2, 3));
  lengthen(24);
  EXPECT_THAT(evaluate("--set train.steps=4", 3), names_keys);
}

TEST_F(EvaluationProgram, AFinishedRunIsScoredOnceAndASetWithoutTruthByFewerMetrics) {
  complete_set();
  train("--out run");
  expect(0, "mkdir real && cp -r UDM10/LQ real && cp -r run/model model");
  for (int repeat = 0; repeat < 2; ++repeat) {
    EXPECT_THAT(evaluate(""), ::testing::Not(::testing::HasSubstr("warning")));
  }
  evaluate("--set 'evaluation={datasets: [UDM10, real], metrics: [psnr, luma_pulse]}'");
  EXPECT_THAT(scored(), ::testing::ElementsAre(2));
  EXPECT_THAT(scored("UDM10/luma_pulse"), ::testing::ElementsAre(2));
  EXPECT_THAT(scored("real/luma_pulse"), ::testing::ElementsAre(2));
  EXPECT_THAT(scored("real/psnr_rgb"), ::testing::IsEmpty());
  expect(0, "diff -r run/model model");
}

TEST_F(EvaluationProgram, AnInterruptedEvaluationIsMadeUpOnTwoRanks) {
  world_ = 2;
  const std::string options = "--set train.best_metric=UDM10/psnr_rgb --set train.steps=3 ";
  evaluate(options);
  rename(folder_ / "run", folder_ / "whole");
  // A run that stops while it scores its start model has nothing to save.
  world_ = 1;
  {
    const auto hooks = test::FileHooks::interrupt_after(folder_ / "run/evaluation/UDM10/a.mkv");
    evaluate(options + "--processes 2", 130);
  }
  EXPECT_EQ(newest("run"), 0);
  world_ = 2;
  evaluate(options + "--set train.steps=1 --set evaluation=off --set train.best_metric=psnr");
  remove_all(folder_ / "run/evaluation");
  world_ = 1;
  {
    const auto hooks = test::FileHooks::interrupt_after(folder_ / "run/evaluation/UDM10/a.mkv");
    EXPECT_THAT(evaluate(options + "--processes 2 --set train.validate_every=2 --set "
                                   "train.save_every=9",
                         130),
                ::testing::HasSubstr("stopped at step 2 and saved it"));
  }
  EXPECT_THAT(scored(), ::testing::IsEmpty());
  world_ = 2;
  evaluate(options);
  const auto curve = [this](const char* run) {
    return read_curves(folder_ / run).at("evaluation/UDM10/psnr_rgb");
  };
  EXPECT_THAT(curve("run"), ::testing::ElementsAre(curve("whole").at(2), curve("whole").at(3)));
}

TEST_F(EvaluationProgram, AResumeRepairsTheLogAndTheClipsOfAKilledEvaluation) {
  evaluate("--set train.steps=1");
  evaluate("--set evaluation=off");
  // The run was killed after it had logged a score, but before its checkpoint recorded that.
  expect(0, "echo 2,evaluation/UDM10/psnr_rgb,20 >> run/log.csv");
  expect(0, "truncate -s 100 run/evaluation/UDM10/a.mkv");
  evaluate("");
  EXPECT_THAT(scored(), ::testing::ElementsAre(0, 1, 2));
  EXPECT_NE(read_curves(folder_ / "run").at("evaluation/UDM10/psnr_rgb").back().second, 20);
}

TEST_F(EvaluationProgram, TheEvaluatorsNotesAreLogged) {
  make_clip("UDM10/GT/a.mkv",
            "-y -f lavfi -i testsrc2=size=64x64 -frames:v 5 -c:v ffv1 -pix_fmt bgr0");
  EXPECT_THAT(evaluate(""), ::testing::ContainsRegex("UDM10/a: [^\n]*only 5 are scored"));
}

TEST_F(EvaluationProgram, ADryRunCountsTheEvaluatedFrames) {
  EXPECT_THAT(evaluate("--dry-run"),
              ::testing::ContainsRegex("without [^\n]*evaluation.\nevaluated frames +12 "));
}

TEST_F(EvaluationProgram, BicubicIsScoredOnceAsByOasisEval) {
  const std::string log = evaluate("");
  expect(0,
         "oasis-eval --model bicubic --dataset UDM10 --metrics psnr,ssim --output own --threads 1");
  const auto means = eval::read_results(folder_ / "own/UDM10.json").means;
  const auto stored = eval::read_results(folder_ / "run/evaluation/bicubic/UDM10.json");
  EXPECT_EQ(stored.means, means);
  EXPECT_EQ(stored.method, "bicubic");
  EXPECT_EQ(expect(0, "ls run/evaluation/bicubic"), "UDM10.csv\nUDM10.json\n");
  const double psnr = means.at("psnr_rgb");
  const std::string line = fmt::format("bicubic: UDM10: psnr_rgb {:.2f}", psnr);
  EXPECT_THAT(log, ::testing::HasSubstr(line));
  EXPECT_EQ(log.find(line), log.rfind(line));
  const double gain = read_curves(folder_ / "run").at("evaluation/UDM10/psnr_rgb")[2].second - psnr;
  EXPECT_THAT(log, ::testing::HasSubstr(fmt::format("the final model {} bicubic: psnr_rgb {:+.2f}",
                                                    gain > 0 ? "beats" : "trails", gain)));
  EXPECT_THAT(read_file("run/report.html"),
              ::testing::HasSubstr(fmt::format("\"bicubic\":{}", psnr)));

  const auto is_scored = ::testing::HasSubstr("bicubic: UDM10: ");
  EXPECT_THAT(evaluate("--set train.steps=3"), ::testing::Not(is_scored));
  EXPECT_THAT(evaluate("--set evaluation.metrics=psnr_y"), is_scored);
  EXPECT_THAT(evaluate("--set evaluation.metrics=psnr_y --set evaluation.frames=0:5"), is_scored);
}

TEST_F(EvaluationProgram, FlowWorksAsInOasisEval) {
  evaluate("--set train.steps=1 --set evaluation.metrics=ewarp --set evaluation.flow=dis");
  expect(0,
         "oasis-eval --model run/model --dataset UDM10 --metrics ewarp --flow dis --output own "
         "--precision fp32 --threads 1");
  const auto own = eval::read_results(folder_ / "own/UDM10.json");
  const auto logged = eval::read_results(folder_ / "run/evaluation/UDM10.json");
  EXPECT_NEAR(logged.means.at("ewarp_dis"), own.means.at("ewarp_dis"), 2e-4);
  EXPECT_THAT(own.deviations, ::testing::SizeIs(1));
  EXPECT_EQ(logged.deviations, own.deviations);
  EXPECT_EQ(logged.step, 1);
  EXPECT_EQ(own.step, 1);
}

TEST_F(EvaluationProgram, AModelWithinTheMarginOfItsStartIsATie) {
  EXPECT_THAT(evaluate("--set train.best_metric=UDM10/psnr_rgb --set optimizer.rate=1e-30"),
              ::testing::HasSubstr("ties with its start model"));
}

TEST_F(EvaluationProgram, ARunWithOnlyTestSetsIsJudgedByPsnrOrElseByItsFirstMetric) {
  expect(0, "mkdir real && cp -r UDM10/LQ real");
  for (const auto& [metric, judge] :
       {std::pair{"psnr", "UDM10/psnr_rgb"}, {"ssim", "real/luma_pulse"}}) {
    remove_all(folder_ / "run");
    const std::string log = evaluate(fmt::format(
        "--set 'evaluation={{datasets: [real, UDM10], metrics: [{}, luma_pulse]}}'", metric));
    EXPECT_THAT(log,
                ::testing::HasSubstr(fmt::format("start model: evaluation/{} went from", judge)));
    EXPECT_FALSE(exists(folder_ / "run/best"));
  }
}

TEST_F(EvaluationProgram, AFinalModelWithoutAScoreIsNotRecommended) {
  evaluate("--set train.steps=1");
  expect(0, "cd run/evaluation/UDM10 && rm a.mkv && mkdir -p a.mkv/full");
  EXPECT_THAT(
      evaluate("--json result.json"),
      ::testing::ContainsRegex("final model has no score in UDM10/psnr_rgb, so use [^ ]*start,"));
  EXPECT_EQ(read_run_record(folder_ / "run").result.value_or(RunResult()).folder, "start");
  EXPECT_THAT(read_file("result.json"), ::testing::HasSubstr("\"final\":null"));
}

TEST_F(EvaluationProgram, ASmallRunOnTheCpuPrintsNoTableOfGpus) {
  for (const char* mode : {"--plan", "--dry-run"}) {
    EXPECT_THAT(evaluate(mode), ::testing::Not(::testing::HasSubstr("VRAM"))) << mode;
  }
}

TEST(EvaluationVerdict, TheMarginFollowsTheMetricAndNotTheSetsName) {
  const auto folder = [](const std::string& metric, double behind_best) {
    const auto score = [&](double merit) {
      return ModelScore{.metric = metric, .merits = {{metric, merit}}, .weight = 1};
    };
    return advise({score(-9), score(0), score(-behind_best)}, /*has_perceptual_loss=*/true).folder;
  };
  EXPECT_EQ(folder("UDM10/psnr_rgb", 0.09), "model");
  EXPECT_EQ(folder("UDM10/psnr_y", 0.11), "best");
  EXPECT_EQ(folder("UDM10/ssim_y", 0.003), "best");
  EXPECT_EQ(folder("psnr-set/clipiqa", 0.004), "model");
  EXPECT_EQ(folder("psnr-set/clipiqa", 0.006), "best");
}

}  // namespace
}  // namespace oasis::train
