// --compare --cost, and the costs that results store. tests/python checks the counts against
// torch's.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "eval/compare/study_report.h"
#include "eval/compare/table_file.h"
#include "model/oasis/initialise_model.h"
#include "model/oasis/model_cost.h"
#include "oasis/model/adapter.h"
#include "stored_runs.h"

namespace oasis::eval {
namespace {

using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;

class Costs : public StoredRuns {
 protected:
  /// Each of the two clips has 8 frames, and takes `seconds`.
  static EvaluationResult timed(double seconds, double macs = 2e12) {
    EvaluationResult result = scores({20, 22});
    result.cost = {1'500'000, macs};
    for (ClipResult& clip : result.clips) clip.timing = {seconds, 8, "GPU X", "bf16"};
    return result;
  }

  Study with_cost(const std::vector<std::pair<std::string, std::string>>& arguments) const {
    return study(arguments, {.with_cost = true});
  }

  std::string table(const Study& compared, const std::string& name) const {
    write_table(compared, folder_ / name);
    return read_file(name);
  }
};

TEST_F(Costs, AreThreeRowsOverAllSetsAndSeeds) {
  write_run("a", "seed: 0", {{"A", timed(1)}, {"B", timed(3)}});
  write_run("b0", "seed: 0", {{"A", timed(4, 1e12)}, {"B", timed(4, 1e12)}});
  write_run("b1", "seed: 1", {{"A", timed(12, 2e12)}, {"B", timed(12, 2e12)}});
  const Study both = with_cost({{"a", "a"}, {"b", "b0"}, {"b", "b1"}});
  EXPECT_THAT(table(both, "t.md"),
              HasSubstr("| all | Params (M) ↓ | **1.500** | **1.500** |\n"
                        "|  | MACs (T) ↓ | <ins>2.000</ins> | **1.500 ± 0.707** |\n"
                        "|  | Time (s/frame) ↓ | **0.2500** | <ins>1.0000 ± 0.7071</ins> |\n"));
  EXPECT_THAT(table(both, "t.csv"), HasSubstr("\nall,seconds_per_frame,0.25,1,0.707"));
  EXPECT_THAT(to_csv(both), HasSubstr("\ntera_macs,b,1.5,,,,,,,all\n"));
  EXPECT_THAT(to_text(both, 80), HasSubstr("\nCost\n"
                                           "method  Params (M)       MACs (T)   Time (s/frame)\n"
                                           "a            1.500          2.000           0.2500\n"
                                           "b            1.500  1.500 ± 0.707  1.0000 ± 0.7071\n"
                                           "note: MACs are for 33 output frames of 1280x720\n"
                                           "note: times are from GPU X, bf16\n"));
  EXPECT_EQ(nlohmann::json::parse(to_json(both))["costs"][0].dump(),
            R"({"method":"a","million_parameters":1.5,"seconds_per_frame":0.25,"tera_macs":2.0})");
  EXPECT_THAT(table(study({{"a", "a"}, {"b", "b0"}}), "t.md"), Not(HasSubstr("MACs")));
}

TEST_F(Costs, HaveTimesOnlyForTheSameDevicePrecisionAndClips) {
  write_run("a", "", {{"A", timed(1)}});
  write_run("b", "", {{"A", timed(2)}});
  const auto expect_no_time = [&](const EvaluationResult& other, const char* reason) {
    write_run("other", "", {{"A", other}});
    const Study all = with_cost({{"other", "other"}, {"a", "a"}, {"b", "b"}});
    EXPECT_THAT(table(all, "t.csv"), HasSubstr("\nall,seconds_per_frame,,0.125,0.25")) << reason;
    EXPECT_THAT(all.cost.notes.back(), AllOf(HasSubstr("other has no time"), HasSubstr(reason)));
  };
  EvaluationResult other = timed(1);
  other.clips[0].timing.device = "GPU Y";
  expect_no_time(other, "differ in device");
  other.clips[1].timing.device = "GPU Y";
  expect_no_time(other, "it ran on GPU Y, bf16");
  other = timed(1);
  for (ClipResult& clip : other.clips) clip.timing.precision = "fp32";
  expect_no_time(other, "it ran on GPU X, fp32");
  other = timed(1);
  other.clips[1].timing = {};
  expect_no_time(other, "not all of its clips were timed");
  other.clips.pop_back();
  expect_no_time(other, "other clips than a");
}

TEST_F(Costs, OfEarlierReleasesStayEmpty) {
  auto older = nlohmann::ordered_json::parse(to_json(scores({20, 22})));
  older.erase("cost");
  write_file("old.json", older.dump());
  write_file("new.json", to_json(timed(1)));
  ASSERT_EQ(run("--compare old=old.json new=new.json --cost --table t.csv --html t.html"), 0)
      << said();
  EXPECT_THAT(read_file("t.csv"),
              EndsWith("\n,million_parameters,,1.5\n,tera_macs,,2\n,seconds_per_frame,,0.125\n"));
  EXPECT_THAT(said(), HasSubstr("old has no MACs: its results store no count"));
  EXPECT_THAT(read_file("t.html"), HasSubstr("MACs (T)"));
}

TEST_F(Costs, AreStoredByAnEvaluationWhichKeepsTheTimesOfKeptClips) {
  make_clip("set/hq/a", 5, 64, 64, pattern_reference);
  make_clip("set/lq/a", 5, 16, 16, pattern_reference);
  const auto evaluate_with = [&](const std::string& options) {
    EXPECT_EQ(run("--model oasis-mini --dataset set --output out --precision fp32 "
                  "--no-check-content --metrics " +
                  options),
              0)
        << said();
    return read_results(folder_ / "out/set.json");
  };
  const EvaluationResult first = evaluate_with("psnr");
  // This is the number of values in the model's DiT, projector and decoder files.
  EXPECT_EQ(first.cost.parameters, 2'799'264);
  EXPECT_GT(first.cost.macs, 0);
  const ClipTiming timing = first.clips.at(0).timing;
  EXPECT_GT(timing.seconds, 0);
  EXPECT_EQ(timing.frames, 5);
  EXPECT_THAT(timing.device, EndsWith(", 1 thread"));
  EXPECT_EQ(timing.precision, "fp32");
  EXPECT_EQ(evaluate_with("psnr,ssim").clips.at(0).timing.seconds, timing.seconds);
  std::filesystem::remove_all(folder_ / "out");
  EXPECT_EQ(evaluate_with("psnr --frames 0:2").clips.at(0).timing.frames, 0);
}

TEST(CountedCost, HasNoMacsWithACppAdapterOrAnEncoder) {
  model::register_adapter("counted", [](const auto&, const auto&) {
    auto adapter = std::make_shared<model::Adapter>();
    adapter->register_parameter("gain", at::ones({7}));
    return adapter;
  });
  model::ModelDescription about = model::wan_1_3b_description();
  // Wan2.1's DiT has 1,418,996,800 parameters, and its VAE 126,892,531.
  about.encodes_lq = true;
  const model::ModelCost with_encoder = model::count_base_cost(about);
  EXPECT_EQ(with_encoder.parameters, 1'418'996'800 + 126'892'531);
  EXPECT_EQ(with_encoder.macs, std::nullopt);

  about.encodes_lq = false;
  const model::ModelCost plain = model::count_base_cost(about);
  EXPECT_NEAR(plain.macs.value_or(0) / 1e12, 264, 0.5);  // docs/evaluation.md states this.
  about.adapter = "{name: counted}";
  const model::ModelCost adapted = model::count_adapter_cost(about, at::kCPU);
  EXPECT_EQ(adapted.parameters, 7);
  EXPECT_EQ(adapted.macs, std::nullopt);
  EXPECT_THAT(adapted.problem, HasSubstr("C++ adapter"));
}

}  // namespace
}  // namespace oasis::eval
