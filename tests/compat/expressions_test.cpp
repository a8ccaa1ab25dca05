// A released model whose head map has expressions, and its diffusers export, still give the frames
// that the release stored.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>
#include <string>

#include "released.h"

namespace oasis::compat {
namespace {

class Expressions : public Released {
 protected:
  /// The largest difference between the frames of `model` and those that the release stored.
  double difference_from_release(const std::string& model) const {
    fs::copy(kept("set/lq/seed0/one.mkv"), folder_ / "in.mkv", fs::copy_options::skip_existing);
    EXPECT_TRUE(
        succeeds("oasis-infer in.mkv out.mkv --codec ffv1 --device cpu --precision fp32 "
                 "--threads 1 --offline --overwrite --model " +
                 model));
    return difference(folder_ / "out.mkv", kept("expressions/routed.mkv")).most;
  }
};

TEST_P(Expressions, GiveTheSameFrames) {
  copied("expressions/model");
  ASSERT_THAT(read_file("model/head_map.yaml"), testing::HasSubstr("format: 2"));
  EXPECT_LT(difference_from_release("model"), 1.5);

  ASSERT_EQ(shell("sed -i 's/dt % 2 == 0 and abs(dx) <= 1/1/' model/head_map.yaml"), 0);
  EXPECT_GT(difference_from_release("model"), 1.5) << "the frames do not depend on the expression";
}

TEST_P(Expressions, AreFoundAgainFromTheStoredStatistics) {
  for (const char* name : {"run", "clips", "expressions/routing"}) copied(name);
  fs::remove(folder_ / "routing/head_map.yaml");
  ASSERT_TRUE(
      succeeds("oasis-route --model run/model --videos clips --count 1 --frames 5 --crop 64x64 "
               "--out routing --device cpu --precision fp32 --patterns strided --rho 0.5 "
               "--define 'strided=dt % 2 == 0 and abs(dx) <= 1' --json report.json"));
  EXPECT_EQ(without_note(read_file("routing/head_map.yaml")),
            without_note(read_file(kept("expressions/routing/head_map.yaml"))));
  EXPECT_EQ(nlohmann::json::parse(read_file("report.json")).at("videos_from_earlier_run"), 1);
}

TEST_P(Expressions, SurviveTheImportOfAReleasedDiffusersExport) {
  copied("exported");
  ASSERT_TRUE(succeeds("oasis-convert import --model exported/oasis --dit exported imported"));
  EXPECT_LT(difference_from_release("imported"), 1.5);
}

TEST_P(Expressions, AreExportedWithTheReleasedFilesAndFields) {
  copied("expressions/model");
  ASSERT_TRUE(succeeds("oasis-convert export --to diffusers --model model --out exported"));
  for (const auto& entry : fs::recursive_directory_iterator(kept("exported"))) {
    const fs::path name = entry.path().lexically_relative(kept("exported"));
    EXPECT_TRUE(fs::exists(folder_ / "exported" / name)) << name;
  }
  const auto now = nlohmann::json::parse(read_file("exported/config.json"));
  const auto then = nlohmann::json::parse(read_file(kept("exported/config.json")));
  for (const auto& [field, value] : then.items()) EXPECT_EQ(now.at(field), value) << field;
}

INSTANTIATE_TEST_SUITE_P(, Expressions, testing::Values("309a23f0", "8480a6e9", "be821bc3"),
                         commit_of);

}  // namespace
}  // namespace oasis::compat
