#include "oasis/eval/results_file.h"

#include <gmock/gmock.h>

#include <cmath>
#include <filesystem>
#include <limits>
#include <set>

#include "core/files/write_file.h"
#include "eval/metric.h"
#include "eval/published.h"
#include "eval_fixture.h"
#include "oasis/core/error.h"

namespace oasis::eval {
namespace {

using testing::HasSubstr;

EvaluationResult some_result() {
  EvaluationResult result;
  result.method = "method";
  result.protocol = "plain";
  result.metrics = {{"psnr_y", "PSNR-Y", "dB", "definition", true, 2}};
  result.missing = {{"dover", "needs DOVER.pth in --weights"}};
  ClipResult good;
  good.name = "a, \"b\"";
  good.frames = 2;
  good.width = 8;
  good.height = 6;
  good.fps = 25;
  good.scores["psnr_y"] = std::numeric_limits<double>::infinity();
  good.per_frame["psnr_y"] = {30.25, std::numeric_limits<double>::infinity()};
  ClipResult bad;
  bad.name = "bad";
  bad.error = "cannot be read";
  result.clips = {good, bad};
  result.means["psnr_y"] = std::numeric_limits<double>::infinity();
  result.published = {{"OASIS", "UDM10", {{"psnr_y", 25.0}}, {{"psnr_y", "why"}}, "paper"}};
  return result;
}

TEST_F(EvalTest, JsonComesBackAsItWas) {
  const auto result = some_result();
  const std::string text = to_json(result);
  write_file(folder_ / "r.json", text);
  EXPECT_FALSE(std::filesystem::exists(folder_ / "r.json.part"));
  const auto again = read_results(folder_ / "r.json");
  EXPECT_EQ(to_json(again), text);
  EXPECT_EQ(again.clips[0].per_frame, result.clips[0].per_frame);
  EXPECT_EQ(again.clips[1].error, "cannot be read");
}

TEST_F(EvalTest, AllMetricsPrintEachColumnOnce) {
  EvaluationResult result;
  for (const Metric& metric : all_metrics({})) {
    for (const MetricInfo& column : metric.columns) {
      result.metrics.push_back(column);
      result.means[column.key] = 1;
    }
  }
  const std::string text = to_text(result);
  for (const MetricInfo& column : result.metrics) {
    const std::string heading = "  " + column.label + (column.higher_is_better ? " +" : " -");
    EXPECT_THAT(text, HasSubstr(heading));
    EXPECT_EQ(text.find(heading), text.rfind(heading)) << heading;
    EXPECT_THAT(to_json(result), HasSubstr('"' + column.key + '"'));
  }
}

TEST_F(EvalTest, OtherJsonIsRefused) {
  for (const char* text : {"{}", "{\"format\": \"x\"}", "[1", "{\"format\": 3}"}) {
    write_file("r.json", text);
    EXPECT_THROW(read_results(folder_ / "r.json"), Error) << text;
  }
}

TEST(Csv, QuotesAndMarksWhatFailed) {
  EXPECT_EQ(to_csv(some_result()),
            "clip,frames,width,height,psnr_y,notes,error\n"
            "\"a, \"\"b\"\"\",2,8,6,inf,,\n"
            "bad,,,,,,cannot be read\n"
            "mean,,,,inf,,\n");
}

TEST(Csv, NamesAreNoFormulasAndNumbersStayNumbers) {
  auto result = some_result();
  result.clips[0].scores["psnr_y"] = -1.5;
  for (const auto& [name, written] :
       {std::pair("=1+1", "'=1+1"), {"@a", "'@a"}, {"-a", "'-a"}, {"-7", "-7"}, {"a=1", "a=1"}}) {
    result.clips[0].name = name;
    EXPECT_THAT(to_csv(result), HasSubstr(std::string("\n") + written + ",2,8,6,-1.5,,\n"));
  }
}

TEST_F(EvalTest, ShippedTablesAreWhole) {
  const auto rows = published_rows(configs_folder("published"), "udm10");
  ASSERT_GE(rows.size(), 2U);
  EXPECT_EQ(rows.back().method, "OASIS");
  EXPECT_EQ(rows.back().values.at("psnr_rgb"), 25.63);
  EXPECT_THAT(rows.back().warnings.at("dover"), HasSubstr("reproduce"));
  // One for each configuration of configs/ablation.
  std::set<std::string> methods;
  for (const auto& row : published_rows(configs_folder("published"), "MVSR4x-ablations")) {
    EXPECT_EQ(row.values.count("dover"), 1U) << row.method;
    EXPECT_TRUE(std::filesystem::exists(configs_folder("ablation") / (row.method + ".yaml")))
        << row.method;
    methods.insert(row.method);
  }
  EXPECT_EQ(methods.size(), 9U);
  EXPECT_EQ(published_rows(configs_folder("published"), "RealVSR-ablations").size(), 6U);
  try {
    published_rows(configs_folder("published"), "nosuch");
    FAIL();
  } catch (const Error& error) {
    EXPECT_THAT(error.what(), HasSubstr("YouHQ40"));
  }
}

TEST_F(EvalTest, ThePapersDoverStandsBesideTheScoreWithoutAntialiasing) {
  make_clip("out/a", 1, 32, 32, pattern_reference);
  make_clip("gt/a", 1, 32, 32, pattern_reference);
  for (const auto& [protocol, key] :
       {std::pair("dove", "dover_no_antialias"), {"plain", "dover"}}) {
    EvaluationResult result = score(options("psnr", protocol)).result;
    result.published = published_rows(configs_folder("published"), "UDM10");
    fit_published_rows(result);
    const PublishedRow& paper = result.published.back();
    EXPECT_EQ(paper.values.at(key), 0.7863);
    EXPECT_EQ(paper.values.count("dover") + paper.values.count("dover_no_antialias"), 1U);
    EXPECT_TRUE(paper.warnings.contains(key));
    EXPECT_EQ(result.published.front().values.at("dover"), 0.5664) << "the reproduced row";
    const std::string once = to_json(result);
    fit_published_rows(result);
    EXPECT_EQ(to_json(result), once);
  }
}

TEST_F(EvalTest, ATableWithAnUnknownMetricIsRefused) {
  write_file("t/x.yaml", "source: s\nrows:\n- {method: m, set: S, values: {pnsr: 1}}\n");
  EXPECT_THROW(published_rows(folder_ / "t", "S"), Error);
}

}  // namespace
}  // namespace oasis::eval
