// The results of a release's `oasis-eval --dataset` are reused, and summaries keep their fields.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "released.h"

namespace oasis::compat {
namespace {

class TestSets : public Released {};

TEST_P(TestSets, KeepTheirUpscaledClipsAndTheFieldsOfTheirSummaries) {
  for (const char* name : {"set", "run", "scored"}) copied(name);
  ASSERT_TRUE(
      succeeds("oasis-eval --model run/model --dataset set --output scored --metrics psnr,ssim "
               "--device cpu --precision fp32 --threads 1 --offline --json summary.json"));
  EXPECT_THAT(said(), testing::HasSubstr("already upscaled"));
  EXPECT_THAT(said(), testing::ContainsRegex("run/model could not be checked.*--fresh"));
  EXPECT_EQ(read_file(folder_ / "scored/summary.csv"), read_file(kept("scored/summary.csv")));

  const auto now = nlohmann::json::parse(read_file(folder_ / "summary.json")).flatten();
  const auto then = nlohmann::json::parse(read_file(kept("scored/summary.json"))).flatten();
  int scores = 0;
  for (const auto& [field, value] : then.items()) {
    ASSERT_TRUE(now.contains(field)) << field;
    if (field.find("/means/") == std::string::npos) continue;
    EXPECT_NEAR(now.at(field).get<double>(), value.get<double>(), 1e-4) << field;
    ++scores;
  }
  EXPECT_GE(scores, 2);
}

INSTANTIATE_TEST_SUITE_P(, TestSets,
                         testing::Values("7251765f", "309a23f0", "8480a6e9", "be821bc3"),
                         commit_of);

}  // namespace
}  // namespace oasis::compat
