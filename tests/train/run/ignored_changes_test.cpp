#include <nlohmann/json.hpp>

#include "../saved_runs_fixture.h"
#include "train/run/resume_check.h"

namespace oasis::train {
namespace {

using ::testing::AllOf;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

class IgnoredChanges : public SavedRuns {};

TEST_F(IgnoredChanges, AFinishedRunSaysThatNothingWasTrained) {
  EXPECT_THAT(train("--out run"), HasSubstr("done: 2 steps"));
  const auto note = AllOf(HasSubstr("nothing was trained"), Not(HasSubstr("warning: nothing")));
  EXPECT_THAT(train("--out run --set data.threads=2"), note);
  expect(0, "cp -r samples other");
  EXPECT_THAT(train("--out run --set data.train=other"),
              ContainsRegex("warning: nothing was trained.*-> other.*train.steps.*start=run"));
  std::filesystem::remove_all(folder_ / "samples");
  EXPECT_THAT(train("--out run --set data.train=other"), note);
}

TEST_F(IgnoredChanges, AHeadMapFromOtherSettingsGivesAWarning) {
  train("--out first");
  const std::string routed =
      "--out run --set start=first/model --set head_map=start --set rho=0.5 --set routing_samples=";
  train(routed + "1");
  EXPECT_THAT(train(routed + "1 --set optimizer.lr=0.001"), Not(HasSubstr("were routed")));
  const auto warning = ContainsRegex("warning: run/head_map.yaml is kept.*routing_samples: 1 -> 2");
  EXPECT_THAT(train(routed + "2"), warning);
  expect(0, "rm -r run/checkpoints run/model");
  EXPECT_THAT(train(routed + "2"), warning);
}

TEST_F(IgnoredChanges, ThePlanSaysWhetherTheDataHasMoved) {
  expect(0, "mkdir -p old/val 'new: 1/val' 'new: 1/other' && ln -s old link");
  const auto moved = [this](const std::string& before, const std::string& train,
                            const std::string& validation) {
    const auto data = [this](const std::string& videos, const std::string& held_out) {
      return config::Settings{{"data.train", {config::spelled(folder_ / videos)}},
                              {"data.validation", {config::spelled(folder_ / held_out)}}};
    };
    nlohmann::json answers;
    for (const auto& change :
         changed_keys(data(before + "/", before + "//val"), data(train, validation))) {
      answers.push_back(change.at("moved"));
    }
    return answers.dump();
  };
  EXPECT_EQ(moved("gone", "new: 1", "new: 1/val"), "[true,true]");
  EXPECT_EQ(moved("old", "link", "link/val"), "[true,true]");
  EXPECT_EQ(moved("old", "new: 1", "new: 1/val"), "[null,null]");
  EXPECT_EQ(moved("old", "new: 1", "new: 1/other"), "[null,false]");
  EXPECT_EQ(changed_keys({{"data.validation", {"a"}}}, config::Settings()).back().at("moved"),
            false);
}

}  // namespace
}  // namespace oasis::train
