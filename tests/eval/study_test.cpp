// --compare on runs: seeds, sets, settings, and the table.
#include "eval/compare/study.h"

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "eval/compare/mean_curves.h"
#include "eval/compare/study_report.h"
#include "eval/compare/table_file.h"
#include "eval/sets/set_results.h"
#include "page_browser.h"
#include "stored_runs.h"

namespace oasis::eval {
namespace {

using testing::AllOf;
using testing::ContainsRegex;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

/// Two methods with the seeds 0, 1 and 2. Their PSNR on set A is 20, 25, 30 and 20.1, 25.2, 30.3.
class SeededRuns : public StoredRuns {
 protected:
  SeededRuns() {
    for (int seed = 0; seed < 3; ++seed) {
      const double base = 20 + 5 * seed, gain = 0.1 * (seed + 1);
      const std::string config = fmt::format("seed: {0}\nstart: s{0}\nrho: 0.4\nloss:\n", seed);
      write_run(fmt::format("a{}", seed), config + "  warp: 0.1\n",
                {{"A", scores({base - 1, base + 1})}, {"B", scores({30})}});
      write_run(fmt::format("b{}", seed), config + "  warp: off\n",
                {{"A", scores({base - 2 + gain, base + 2 + gain})}, {"B", scores({29})}});
    }
    write_file("a0/evaluation/bicubic/A.json", to_json(scores({18, 19})));
  }

  Study both(const std::string& a = "base", const std::string& b = "ours") const {
    return study({{a, "a0"}, {b, "b2"}, {a, "a1"}, {b, "b0"}, {a, "a2"}, {b, "b1"}});
  }

  std::string table(const Study& compared, const std::string& name) const {
    write_table(compared, folder_ / name);
    return read_file(name);
  }
};

TEST_F(SeededRuns, AreAveragedAndPairedByClipAndBySeed) {
  const std::string text = to_text(both(), 0);
  EXPECT_THAT(text, ContainsRegex("\nours +[^ ]*b2 +2 +40\n"));
  EXPECT_THAT(text, ContainsRegex("\nA +bicubic +18.50 +0.1850\nA +base +25.00 ± 5.00 +0.2500 ± "
                                  "0.0500\nA +ours +25.20 ± 5.10 "));
  // The clips' mean differences are -0.8 and 1.2, and those of the seeds 0.1, 0.2 and 0.3.
  EXPECT_THAT(text, ContainsRegex("ours +\\+0.2000 +-12.5062 to \\+12.9062 +on 1 of 2 clips"));
  EXPECT_THAT(text, ContainsRegex("ours +\\+0.2000 +-0.0484 to \\+0.4484 +on 3 of 3 seeds"));
  EXPECT_THAT(to_csv(both()), HasSubstr("\npsnr_rgb,ours,29,-1,,,0,1,1,B\n"));
  const auto json = nlohmann::json::parse(to_json(both()));
  EXPECT_NEAR(json["methods"][1]["seed_means"][0]["psnr_rgb"].get<double>(), 30.3, 1e-9);
  EXPECT_EQ(json["seed_differences"].back()["set"], "B");
}

TEST_F(SeededRuns, AreNotPairedByOtherSeeds) {
  const Study other = study({{"x", "a0"}, {"x", "a1"}, {"y", "b0"}, {"y", "b2"}});
  EXPECT_THAT(other.sets[0].seed_differences, testing::IsEmpty());
}

TEST_F(SeededRuns, ListEverySettingThatDiffersButTheSeed) {
  EXPECT_THAT(both().settings, ElementsAre(ElementsAre("setting", "base", "ours"),
                                           ElementsAre("loss.warp", "0.1", "off"),
                                           ElementsAre("start (seed 0)", "s0", "s0"),
                                           ElementsAre("start (seed 1)", "s1", "s1"),
                                           ElementsAre("start (seed 2)", "s2", "s2")));
  EXPECT_THAT(both().mixed_keys, testing::IsEmpty());
}

TEST_F(SeededRuns, AreAveragedOverDifferentStepsOnlyIfAllHaveFinished) {
  EvaluationResult early = scores({10, 10});
  early.step = 5;
  write_file("a1/evaluation/A.json", to_json(early));
  std::filesystem::remove(folder_ / "a1/evaluation/B.json");
  write_file("a0/run.json", R"({"ended_step": 40, "result": {"step": 40, "folder": "model"}})");
  const std::string fact = "the seeds of x were scored at different steps (40, 5)";
  for (const char* record :
       {"{}", R"({"ended_step": 7, "result": {"step": 2, "folder": "model"}})"}) {
    write_file("a1/run.json", record);
    EXPECT_EQ(run("--compare x=a0 x=a1"), 2);
    EXPECT_THAT(said(), HasSubstr(fact + ", and a1 is unfinished"));
  }
  EXPECT_EQ(run("--compare x=a0 y=a1"), 0) << said();
  write_file("a1/run.json", R"({"ended_step": 5, "result": {"step": 5, "folder": "model"}})");
  EXPECT_THAT(table(study({{"x", "a0"}, {"x", "a1"}}), "t.md"),
              AllOf(HasSubstr("| x |\n"), HasSubstr("different steps")));
}

TEST_F(SeededRuns, ShowTheirStepUnlessItIsTheLastOfAFinishedRun) {
  const auto header = [&](const std::string& path) {
    const std::string csv = table(study({{"x", path}}), "t.csv");
    return csv.substr(0, csv.find('\n'));
  };
  // The runs were interrupted, extended and interrupted, and extended and killed.
  for (const char* record :
       {R"({"ended_step": 41})", R"({"ended_step": 41, "result": {"step": 40, "folder": "model"}})",
        R"({"ended_step": 9, "result": {"step": 9, "folder": "model"}})"}) {
    write_file("b0/run.json", record);
    for (const char* path : {"b0", "b0/evaluation", "b0/evaluation/A.json"}) {
      EXPECT_EQ(header(path), "set,metric,\"x (unfinished, step 40)\"") << path << record;
    }
  }
  EXPECT_EQ(header("b1"), "set,metric,x");
  EvaluationResult start = scores({29});
  start.step = 0;
  write_file("b1/evaluation/B.json", to_json(start));
  EXPECT_EQ(header("b1"), "set,metric,x (step 0 of 40 on B)");
}

TEST_F(SeededRuns, NameTheirMixedKeysInEveryTable) {
  Study compared = both();
  compared.mixed_keys["ours"] = {"optimizer.lr", "rho"};
  write_page(compared, folder_ / "t.html");
  for (const std::string& text :
       {to_text(compared, 0), to_csv(compared), read_file("t.html"), table(compared, "t.md"),
        table(compared, "t.tex"), table(compared, "t.csv")}) {
    EXPECT_THAT(text, AllOf(HasSubstr("ours (runs differ in optimizer.lr, rho)"),
                            Not(HasSubstr("base ("))));
  }
  EXPECT_EQ(nlohmann::json::parse(to_json(compared))["methods"][1]["mixed_keys"].dump(),
            R"(["optimizer.lr","rho"])");
}

TEST_F(SeededRuns, MarkMeansOverFewerClipsThanTheSetHas) {
  EvaluationResult partial = scores({20, 22});
  partial.clips[1].scores.erase("lpips");
  partial.means["lpips"] = 0.2;
  write_file("b0/evaluation/A.json", to_json(partial));
  const Study compared = study({{"x", "a0"}, {"y", "b0"}});
  EXPECT_THAT(to_text(compared, 0), ContainsRegex("y +21.00 +0.2000 \\(1 of 2 clips\\)\n"));
  EXPECT_THAT(table(compared, "t.md"),
              AllOf(HasSubstr("| A | PSNR ↑ |"), HasSubstr("| LPIPS ↓ (1 of 2 clips) |")));
  EXPECT_THAT(table(compared, "t.tex"), HasSubstr(R"(& LPIPS $\downarrow$ (1 of 2 clips) &)"));
  EXPECT_THAT(table(compared, "t.csv"),
              HasSubstr(",y,note\nA,psnr_rgb,18.5,20,21,\nA,lpips,0.18,0.19,0.2,1 of 2 clips\n"));
}

TEST_F(SeededRuns, CountFailedClipsOfTheSetButNoStrayOutputs) {
  EvaluationResult result = scores({20, 21, 22});
  result.clips[0].reference = result.clips[1].reference = "truth";
  result.clips[1].error = result.clips[2].error = "it has no partner";
  write_file("r.json", to_json(result));
  EXPECT_THAT(table(study({{"x", "r.json"}}), "t.md"), HasSubstr("PSNR ↑ (1 of 2 clips)"));
}

TEST_F(SeededRuns, UnderlineNothingAfterATieForFirstPlace) {
  write_run("tie", "", {{"A", scores({19.001, 21})}});
  const std::string text = table(study({{"x", "a0"}, {"y", "tie"}}), "t.md");
  EXPECT_THAT(text, HasSubstr("| 18.50 | **20.00** | **20.00** |"));
  EXPECT_THAT(text, HasSubstr("| **0.1850** | <ins>0.2000</ins> | <ins>0.2000</ins> |"));
}

TEST_F(SeededRuns, AreComparedOnlyOnTheChosenMetrics) {
  EvaluationResult other = scores({20});
  other.metrics[1].key = "ewarp_dis";
  other.means["ewarp_dis"] = other.clips[0].scores["ewarp_dis"] = 3;
  write_file("a0/evaluation/B.json", to_json(other));
  ASSERT_EQ(run("--compare a0 b0 --metrics psnr --table t.csv"), 0) << said();
  EXPECT_THAT(said(), AllOf(Not(HasSubstr("warning")), Not(HasSubstr("LPIPS"))));
  EXPECT_THAT(read_file("t.csv"), testing::MatchesRegex("set[^\n]*\n(.,psnr_rgb,[^\n]*\n){2}"));
  ASSERT_EQ(run("--compare a0 --metrics ewarp,dists --table t.csv"), 0) << said();
  EXPECT_THAT(said(), HasSubstr("warning: --metrics: no method was scored with dists"));
  EXPECT_EQ(read_file("t.csv"), "set,metric,a0\nB,ewarp_dis,3\n");
}

TEST_F(SeededRuns, AreComparedWithoutABaselineThatWasScoredOtherwise) {
  EvaluationResult shorter = scores({18, 19});
  shorter.clips[1].frames = 4;
  for (const EvaluationResult& baseline : {shorter, scores({18, 19}, load_protocol("plain"))}) {
    write_file("a0/evaluation/bicubic/A.json", to_json(baseline));
    const StudySet set = both().sets[0];
    EXPECT_THAT(set.notes, ElementsAre(HasSubstr("bicubic is left out")));
    EXPECT_EQ(set.methods.size(), 2);
    EXPECT_EQ(set.methods[0].metrics.size(), 2);
  }
}

TEST_F(SeededRuns, CountAClipOnlyIfEverySeedHasIt) {
  std::filesystem::remove(folder_ / "b1/evaluation/B.json");
  write_run("b1", "seed: 1\nrho: 0.4\nloss: {warp: off}", {{"A", scores({23.2})}});
  const std::string text = to_text(both(), 0);
  EXPECT_THAT(text, ContainsRegex("base +24.00 ± 5.00 .*ours +23.20 ± 5.10 "));
  EXPECT_THAT(text, AllOf(HasSubstr("run 3 of ours has no clip2"),
                          HasSubstr("b1 has no scores on this set")));
}

TEST_F(SeededRuns, GiveMarkdownThatMarksTheBestAndKeepsNamesAsText) {
  const Study compared = both("a_1|*", "b&50%");
  EXPECT_THAT(table(compared, "t.md"),
              testing::StartsWith(R"(| Dataset | Metric | bicubic | a\_1\|\* | b\&50% |
| --- | --- | --: | --: | --: |
| A | PSNR ↑ | 18.50 | <ins>25.00 ± 5.00</ins> | **25.20 ± 5.10** |
|  | LPIPS ↓ | **0.1850** | <ins>0.2500 ± 0.0500</ins> | 0.2520 ± 0.0510 |
| B | PSNR ↑ | - | **30.00 ± 0.00** | <ins>29.00 ± 0.00</ins> |
)"));
}

TEST_F(SeededRuns, GiveLatexAndCsv) {
  const Study compared = both("-a_1", "b&50%,");
  EXPECT_THAT(table(compared, "t.tex"), HasSubstr(R"(Metric & bicubic & -a\_1 & b\&50\%, \\
\midrule
A & PSNR $\uparrow$ & 18.50 & \underline{25.00 $\pm$ 5.00} & \textbf{25.20 $\pm$ 5.10} \\
)"));
  EXPECT_THAT(table(compared, "t.csv"),
              testing::StartsWith("set,metric,bicubic,'-a_1,'-a_1 std,\"b&50%,\",\"b&50%, std\"\n"
                                  "A,psnr_rgb,18.5,25,5,25.2"));
}

TEST_F(SeededRuns, GiveLatexThatShrinksAndHasGreekMacros) {
  EXPECT_THAT(table(both("ρ=0.4 Δ", R"($\rho$)"), "t.tex"),
              AllOf(HasSubstr(R"(& $\rho$=0.4 $\Delta$ & \$\textbackslash{}rho\$ \\)"),
                    HasSubstr(R"(\resizebox{\ifdim\width>\linewidth\linewidth\else\width\fi}{!}{)"),
                    testing::EndsWith("\\end{tabular}}\n")));
}

TEST_F(SeededRuns, HaveMeanCurvesOnAPage) {
  for (const auto& [name, log] : {std::pair{"a0", "1,loss,1\n2,loss,3\n"}, {"a1", "1,loss,2\n"}}) {
    write_file(std::string(name) + "/log.csv", log);
  }
  write_file("b0/log.csv", "1,loss,7\n2,loss,8\n");
  const Study compared = study({{"base", "a0"}, {"base", "a1"}, {"<b>ours", "b0"}});
  EXPECT_EQ(mean_curves(compared.runs).dump(),
            R"([{"name":"loss","steps":[1,2],"series":[{"method":"base","values":[1.5,null]},)"
            R"({"method":"<b>ours","values":[7.0,8.0]}]}])");
  const auto browser = page_browser::find();
  if (!browser && page_browser::is_optional()) GTEST_SKIP() << page_browser::kNoBrowser;
  write_page(compared, folder_ / "runs.html");
  const auto visit =
      page_browser::visit(browser.value_or("chromium"), folder_ / "runs.html", {}, folder_);
  EXPECT_EQ(visit.data("ready") + visit.data("error"), "yes");
  EXPECT_THAT(visit.dom, AllOf(HasSubstr("aria-label=\"loss from 1.500 to 8.000"),
                               HasSubstr(">&lt;b&gt;ours</th>"), HasSubstr(">loss.warp</th>"),
                               HasSubstr(">Differences</h3>")));
}

TEST_F(StoredRuns, PublishedValuesJoinTheTableOnlyIfTheyAreComparable) {
  const auto table = [&](const EvaluationResult& result) {
    write_run("a", "", {{"UDM10", result}});
    write_table(study({{"ours", "a"}}, {.published = ""}), folder_ / "t.md");
    return read_file("t.md");
  };
  const std::vector<double> ten(10, 25.5);
  EXPECT_THAT(table(scores(ten)),
              AllOf(HasSubstr("OASIS† | ours |"), HasSubstr("| <ins>25.63</ins> | 25.50 |")));
  EXPECT_THAT(table(scores(ten, load_protocol("dove", {"psnr.variant=basicsr"}))),
              AllOf(HasSubstr("0.2452"), Not(HasSubstr("25.63"))));
  EvaluationResult partial = scores(ten);
  partial.clips[0].scores.erase("psnr_rgb");
  EXPECT_THAT(table(partial), AllOf(HasSubstr("0.2452"), Not(HasSubstr("25.63"))));
  std::vector others(3, scores(ten));
  others[0] = scores({25.5});
  others[1].frames = {0, 8};
  others[2].has_other_lq = true;
  for (const EvaluationResult& other : others) {
    EXPECT_THAT(table(other), AllOf(HasSubstr("not comparable"), Not(HasSubstr("†"))));
  }
  EXPECT_THAT(table(others[0]), HasSubstr("PSNR ↑ (1 of 10 clips)"));
}

TEST_F(StoredRuns, NamesAndPathsMayHaveEqualsSigns) {
  write_run("lr=1", "", {{"A", scores({20})}});
  write_run("lr=2", "", {{"A", scores({21})}});
  ASSERT_EQ(run("--compare lr=1 rho=0.4=lr=2 --table t.csv"), 0) << said();
  EXPECT_THAT(read_file("t.csv"),
              testing::StartsWith("set,metric,lr=1,rho=0.4\nA,psnr_rgb,20,21\n"));
}

TEST_F(StoredRuns, OurCsvFilesGetOneErrorThatNamesTheJsonFile) {
  write_file("out/A.json", to_json(scores({20})));
  write_file("out/A.csv", to_csv(scores({20})));
  write_file("out/summary.csv", to_csv(std::vector<SetResult>{{"A", scores({20}), {}}}));
  ASSERT_EQ(run("--compare out --table table.csv --csv differences.csv"), 0) << said();
  for (const auto& [file, advice] : {std::pair{"out/A.csv", "out/A.json"},
                                     {"out/summary.csv", "out/A.json"},
                                     {"table.csv", "FILE.json"},
                                     {"differences.csv", "FILE.json"}}) {
    EXPECT_EQ(run(std::string("--compare out ") + file), 3);
    EXPECT_THAT(said(),
                testing::MatchesRegex(fmt::format("[^\n]* is a CSV report[^\n]* {}\n", advice)));
  }
  write_file("list.csv", "clip.mp4\n");
  EXPECT_TRUE(find_source(folder_ / "list.csv").is_clips());
}

TEST_F(StoredRuns, MistakesAreRefused) {
  write_run("a", "", {{"A", scores({20})}, {"B", scores({20})}});
  write_run("b", "", {{"C", scores({20})}});
  write_run("bare", "", {});
  write_file("r.json", to_json(scores({20})));
  for (const auto& [arguments, advice] :
       {std::pair{"a bare", "oasis-eval --model bare --dataset SET --output bare/evaluation"},
        {"a x=nowhere", "nowhere does not exist"},
        {"a x=1=nowhere", "1=nowhere or nowhere does not exist"},
        {"a --metrics dists", "choose from lpips, psnr_rgb"},
        {"a b", "no two methods share a test set"},
        {"a r.json", "name it after one of A, B"},
        {"a --table t.txt", ".md, .tex or .csv"},
        {"a --table t.csv --csv t.csv", "also an input or output"},
        {"a --json a/evaluation/A.json", "also an input or output"},
        {"a --figure f.jpg", "name a .png file"}}) {
    EXPECT_THAT(run(std::string("--compare ") + arguments), testing::AnyOf(2, 3)) << arguments;
    EXPECT_THAT(said(), HasSubstr(advice));
  }
}

}  // namespace
}  // namespace oasis::eval
