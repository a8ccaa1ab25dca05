// A mean says how many clips it covers, and methods are compared on the same clips.
#include <gmock/gmock.h>

#include <limits>
#include <nlohmann/json.hpp>

#include "eval/comparison.h"
#include "eval/results_text.h"
#include "eval/sets/set_results.h"
#include "eval_fixture.h"
#include "oasis/eval/results_file.h"

namespace oasis::eval {
namespace {

using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

class PartialMeans : public EvalTest {
 protected:
  static constexpr double kNoScore = std::numeric_limits<double>::quiet_NaN();

  /// Reads a results file as release 0.9.0 wrote it. All clips have 1 for `edges`.
  EvaluationResult released(const std::string& name, const std::vector<double>& lpips,
                            double mean) const {
    EvaluationResult result;
    result.method = name;
    result.metrics = {{"edges", "Edges", "", "", true, 0}, {"lpips", "LPIPS", "", "", false, 0}};
    result.means = {{"edges", 1}, {"lpips", mean}};
    for (const double score : lpips) {
      ClipResult& clip = result.clips.emplace_back();
      clip.name = std::to_string(result.clips.size());
      clip.scores = {{"edges", 1}, {"lpips", score}};
    }
    auto json = nlohmann::json::parse(to_json(result));
    json.erase("mean_clips");
    write_file("r.json", json.dump());
    return read_results(folder_ / "r.json");
  }
};

TEST_F(PartialMeans, TablesAndCsvFilesStateTheNumberOfClips) {
  EvaluationResult part = released("part", {kNoScore, 48, 64}, 56);
  part.published = {{"theirs", "S", {{"lpips", 5}}, {}, "paper"}};
  EXPECT_THAT(to_text(part), ContainsRegex("only 2 of 3 clips.*mean of 3 +1 +56 \\(of 2\\)\n"));
  EXPECT_THAT(to_csv(part), HasSubstr("notes,error,lpips_clips\n"));
  EXPECT_THAT(to_csv(part), HasSubstr("\n3,0,0,0,1,64,,,\nmean,,,,1,56,,,2\n"));

  const EvaluationResult whole = released("whole", {32, 48, 64}, 48);
  EXPECT_THAT(to_text(whole), Not(HasSubstr("note")));
  EXPECT_THAT(to_csv(whole), Not(HasSubstr("_clips")));

  const std::vector<SetResult> sets = {{"S", part, {}}, {"T", whole, {}}};
  EXPECT_THAT(to_text(sets, 0), ContainsRegex("part \\(this run\\) +56 \\(of 2\\)\n"));
  EXPECT_EQ(to_csv(sets),
            "set,method,clips,edges,lpips,source,lpips_clips\n"
            "S,part,3,1,56,,2\nS,theirs,,,5,paper,\nT,whole,3,1,48,,3\n");
}

TEST_F(PartialMeans, AComparisonUsesTheClipsThatAllMethodsScored) {
  const Comparison comparison =
      compare({released("a", {10, 20, 30, 40}, 25), released("b", {kNoScore, 22, 32, 48}, 34),
               released("c", {11, 21, 31}, 21)});
  for (std::size_t i = 0; i < 3; ++i) {
    EXPECT_EQ(comparison.methods[i].means.at("lpips"), std::vector({25, 27, 26})[i]);
  }
  EXPECT_THAT(to_csv(comparison), HasSubstr("edges,b,1,0,0,0,0,3,3\n"));
  EXPECT_THAT(to_csv(comparison), HasSubstr("lpips,b,27,2,2,2,0,2,2\n"));
  EXPECT_THAT(to_text(comparison),
              ContainsRegex("\nclips +3 +2\n.*note: a is compared only.*lpips on 2 of 4"));
}

TEST_F(PartialMeans, MethodsWithoutACommonClipHaveNoMeans) {
  const Comparison comparison =
      compare({released("a", {1, kNoScore}, 1), released("b", {kNoScore, 2}, 2)});
  EXPECT_THAT(to_csv(comparison), Not(HasSubstr("lpips")));
  EXPECT_THAT(to_text(comparison), HasSubstr("lpips on 0 of 1"));
}

TEST_F(PartialMeans, OneClipHasNoInterval) {
  const std::string one = to_text(compare({released("a", {1}, 1), released("b", {2}, 2)}));
  EXPECT_THAT(one, ContainsRegex("\\+1.0000 +- +on 0 of 1 clip\n"));
  const std::string two = to_text(compare({released("a", {1, 1}, 1), released("b", {2, 4}, 3)}));
  EXPECT_THAT(two, HasSubstr("-10.7062 to +14.7062"));
  EXPECT_THAT(two, Not(ContainsRegex("note|\nclips")));
}

}  // namespace
}  // namespace oasis::eval
