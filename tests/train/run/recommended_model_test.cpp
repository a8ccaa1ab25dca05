#include "../saved_runs_fixture.h"
#include "catalogue/locate_model.h"
#include "train/run/run_results.h"

namespace oasis::train {
namespace {

TEST_F(SavedRuns, TheRecordedRecommendationHoldsForItsOwnStep) {
  train("--out first");
  train("--out run --set start=first/model");
  const auto run = folder_ / "run", original = folder_ / "first/model";
  std::filesystem::copy(run / "model", run / "best");
  const nlohmann::json recorded =
      nlohmann::json::parse(test::read_file(run / "run.json")).at("result");
  const auto recommended_with = [&](const nlohmann::json& changes) {
    nlohmann::json result = recorded;
    result["comparison"] = result_json(
        RunResult{.comparison = StartComparison{.recommended = original}})["comparison"];
    result.merge_patch(changes);
    test::write_file(run / "run.json", json_line({{"result", result}}));
    return catalogue::recommended_model(run / "model");
  };
  EXPECT_EQ(catalogue::recommended_model(run / "model"), run / "model");
  EXPECT_EQ(recommended_with({{"folder", "best"}}), run / "best");
  EXPECT_EQ(recommended_with({{"folder", "best"}, {"step", 1}}), run / "model");
  EXPECT_EQ(recommended_with({{"folder", 7}}), run / "model");
  EXPECT_EQ(recommended_with(nullptr), run / "model");
  EXPECT_EQ(recommended_with({{"folder", "start"}}), original);
  train("--out first --set train.steps=3");
  EXPECT_EQ(recommended_with({{"folder", "start"}}), run / "start");
  expect(0, "rm -r run/best && sed -i 's/^trained: true/trained: false/' run/start/model.yaml");
  EXPECT_EQ(recommended_with({{"folder", "best"}}), run / "model");
  EXPECT_EQ(recommended_with({{"folder", "start"}}), run / "model");
}

}  // namespace
}  // namespace oasis::train
