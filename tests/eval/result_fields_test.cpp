// What a result records of its settings, clips and model, and what --compare makes of that.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "../model/tiny_weights.h"
#include "config/config_node.h"
#include "stored_runs.h"

namespace oasis::eval {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

class ResultFields : public StoredRuns {
 protected:
  /// Removes what releases up to 0.15.0 did not write.
  void make_older(const std::string& file) const {
    auto json = nlohmann::ordered_json::parse(read_file(file));
    for (const char* key : {"settings", "overridden", "frames", "step", "is_downscaled",
                            "has_other_lq", "is_deflickered"}) {
      json.erase(key);
    }
    for (auto& clip : json["clips"]) {
      for (const char* key : {"reference_identity", "input_identity", "is_cropped"}) {
        clip.erase(key);
      }
    }
    write_file(file, json.dump());
  }
  EvaluationResult read(const std::string& file) const { return read_results(folder_ / file); }

  /// Adds a clip of three frames, whose LQ frames flicker, to the test set `set`.
  void add_pair(const std::string& set, const std::string& name, int hq = 0, int lq = 0) const {
    make_clip(set + "/hq/" + name, 3, 32, 32, [&](int, int, int y, int x) { return hq + x + y; });
    make_clip(set + "/lq/" + name, 3, 8, 8,
              [&](int t, int, int y, int x) { return lq + 4 * (x + y) + 3 * (t % 2); });
  }
  /// Scores a model on PLACE/set into PLACE/out.
  void score_set(const std::string& place, const std::string& model = "bicubic") const {
    ASSERT_EQ(run(fmt::format("--model {1} --dataset {0}/set --output {0}/out --metrics psnr "
                              "--precision fp32 --no-check-content",
                              place, model)),
              0)
        << said();
  }
};

TEST_F(ResultFields, EachProtocolSettingIsWrittenAndRead) {
  const std::map<std::string, std::vector<std::string>> others = {
      {"frames.align", {"refuse", "resize"}},
      {"frames.centred", {"true"}},
      {"frames.untagged_matrix", {"by_size"}},
      {"frames.border", {"12"}},
      {"psnr.variant", {"basicsr"}},
      {"psnr.y", {"rgb", "y_bt601", "dove_y"}},
      {"ssim.variant", {"basicsr"}},
      {"ssim.y", {"rgb", "y_bt601", "dove_y"}},
      {"clipiqa.pairs", {"1"}},
      {"dover.antialias", {"false"}},
      {"dover.sampling", {"centre"}},
      {"dover.seed", {"7"}},
      {"dover.repeats", {"3"}},
      {"ewarp.mode", {"evalcrafter_255", "lai", "clean"}},
      {"ewarp.flow", {"dis"}},
      {"ewarp.iterations", {"12"}},
      {"luma_pulse.static_threshold", {"0.1", "1e-07", ".inf"}},
      {"luma_pulse.periods", {"[4, 2.5]", "[]"}},
      {"scores.decimals", {"-1", "0"}}};
  auto dove = config::ConfigNode::load(configs_folder("protocols") / "dove.yaml").flattened();
  dove.erase("name");
  dove.erase("about");
  dove["luma_pulse.static_threshold"] = "2";
  for (const auto& [key, own] : dove) {
    ASSERT_TRUE(others.contains(key)) << key;
    for (const std::string& value : others.at(key)) {
      const std::string change = fmt::format("{}={}", key, value);
      SCOPED_TRACE(change);
      ProtocolSettings expected = dove;
      expected[key] = value;
      const Protocol used = load_protocol("dove", {change});
      EXPECT_THAT(deviations(used), Not(testing::IsEmpty()));
      write_file("r.json", to_json(scores({20}, used)));
      EXPECT_EQ(protocol_settings(read("r.json").settings), expected);
      EXPECT_EQ(read("r.json").settings.overridden, (ProtocolSettings{{key, own}}));
      make_older("r.json");
      EXPECT_EQ(protocol_settings(read("r.json").settings), expected);
    }
  }
}

TEST_F(ResultFields, AnOlderResultGetsItsFramesStepAndInputsFromItsSentences) {
  EvaluationResult result = scores({20});
  result.method = "run step 7";
  result.deviations = {"frames :8 only", "input downscaled"};
  result.warnings = {"not comparable: they were measured on DOVE's LQ clips, and this set"};
  result.clips[0].notes = {"a is 66x48, its reference b is 64x48: cropped to 64x48"};
  write_file("r.json", to_json(result));
  EXPECT_EQ(read("r.json").frames, media::FrameRange());
  EXPECT_EQ(read("r.json").is_downscaled, false);
  make_older("r.json");
  const EvaluationResult older = read("r.json");
  EXPECT_EQ(older.frames, (media::FrameRange{0, 8}));
  EXPECT_EQ(older.step, 7);
  EXPECT_EQ(older.is_downscaled, true);
  EXPECT_TRUE(older.has_other_lq);
  EXPECT_TRUE(older.clips[0].is_cropped);
}

TEST_F(ResultFields, ClipsGetTheAlignmentOfTheStoredProtocolButNotOfItsOptions) {
  make_clip("gt/a", 1, 32, 32, pattern_reference);
  make_clip("cut/a", 1, 32, 28, pattern_reference);
  std::string mine = test::read_file(configs_folder("protocols") / "dove.yaml");
  write_file("mine.yaml", mine.replace(mine.find("name: dove"), 10, "name: mine"));
  for (const auto& [options, code] : {std::pair{"--protocol mine.yaml", 0}, {"--align crop", 3}}) {
    ASSERT_EQ(run(fmt::format("cut gt --metrics psnr --json r.json {}", options)), 0) << said();
    EXPECT_EQ(run("--compare r.json cut --reference gt"), code) << said();
    make_older("r.json");
    EXPECT_EQ(run("--compare r.json cut --reference gt"), code) << said();
  }
}

TEST_F(ResultFields, OtherClipsOfTheSameNameNeedAlignAndAreMarked) {
  add_pair("first/set", "a");
  add_pair("hq/set", "a", /*hq=*/9);
  add_pair("lq/set", "a", /*hq=*/0, /*lq=*/9);
  for (const char* place : {"first", "hq", "lq"}) score_set(place);
  EXPECT_EQ(run("--compare x=first/out y=hq/out"), 2);
  EXPECT_THAT(said(), HasSubstr("y was scored on other clips than x (the ground truth of a"));
  EXPECT_EQ(run("--compare x=first/out x=lq/out"), 2);
  EXPECT_THAT(said(), HasSubstr("the LQ input of a differs"));
  ASSERT_EQ(run("--compare x=first/out y=lq/out --align crop --table t.md"), 0) << said();
  EXPECT_THAT(read_file("t.md"), HasSubstr("| x | y\\* |"));
  make_older("hq/out/set.json");
  EXPECT_EQ(run("--compare y=hq/out x=first/out"), 0) << said();
  EXPECT_EQ(run("--compare y=hq/out x=first/out z=lq/out"), 2) << said();
}

TEST_F(ResultFields, LosslessCopiesSubsetsAndUnknownInputsAreTheSameClips) {
  add_pair("first/set", "a");
  add_pair("first/set", "b", 5, 5);
  ASSERT_EQ(shell("mkdir -p copy/set/hq copy/set/lq && for r in hq lq; do ffmpeg -v error -i "
                  "first/set/$r/b/%d.png -c:v ffv1 copy/set/$r/b.mkv; done"),
            0);
  for (const char* place : {"first", "copy"}) score_set(place);
  EXPECT_EQ(run("--compare x=first/out y=copy/out z=first/out/set --reference first/set/hq"), 0)
      << said();
  EXPECT_THAT(said(), Not(HasSubstr("other clips")));
}

TEST_F(ResultFields, EqualFilesAreOneClipHoweverTheyWereDecoded) {
  std::vector results(2, scores({20}));
  results[0].clips[0].input_identity = {"files", "frame"};
  results[1].clips[0].input_identity = {"files", "frame of another decoder"};
  EXPECT_NO_THROW(compare(results));
  for (EvaluationResult& result : results) result.clips[0].input_identity.files.clear();
  EXPECT_THROW(compare(results), Error);
}

TEST_F(ResultFields, APerFrameNetworkIsScoredWithoutTheStabiliser) {
  add_pair("x/set", "a");
  test::write_tiny_compact(folder_ / "net.safetensors", 4);
  score_set("x", "net.safetensors");
  // Frames 0 and 2 of the input are equal, and the stabiliser would mix frame 1 into frame 2.
  const std::vector<double> psnr = read("x/out/set.json").clips.at(0).per_frame.at("psnr_rgb");
  EXPECT_EQ(psnr.at(2), psnr.at(0));
  EXPECT_FALSE(read("x/out/set.json").is_deflickered);
}

TEST_F(ResultFields, OlderScoresOfPerFrameNetworksAreMarked) {
  const auto is_marked = [&](const std::string& model, const std::string& config) {
    EvaluationResult result = scores({20});
    result.versions["model"] = model;
    write_run("run", config, {{"A", result}});
    make_older("run/evaluation/A.json");
    return read("run/evaluation/A.json").is_deflickered;
  };
  EXPECT_FALSE(is_marked("small dit.safetensors=sha256:1; fp32", ""));
  EXPECT_FALSE(is_marked("bicubic; fp32", ""));
  EXPECT_FALSE(is_marked("run step 40", ""));
  EXPECT_TRUE(is_marked("student network.safetensors=sha256:1; fp32", ""));
  EXPECT_TRUE(is_marked("small dit.safetensors=sha256:1 + my 4x my 4x.pth=sha256:2; fp32", ""));
  EXPECT_TRUE(is_marked("run step 40", "network: {layers: 1}"));
  write_run("new", "network: {layers: 1}", {{"A", scores({20})}});
  ASSERT_EQ(run("--compare new run --table t.md"), 0) << said();
  EXPECT_THAT(read_file("t.md"),
              AllOf(HasSubstr("| new | run (deflickered) |"), HasSubstr("score it again")));
}

}  // namespace
}  // namespace oasis::eval
