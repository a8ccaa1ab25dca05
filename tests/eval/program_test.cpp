#include <fmt/format.h>
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>
#include <sstream>

#include "eval_fixture.h"
#include "support/forked.h"

namespace oasis::eval {
namespace {

using testing::HasSubstr;

class EvalProgram : public EvalTest {
 protected:
  int run(const std::string& arguments) const {
    return shell(test::forked("oasis-eval ") + arguments);
  }
};

TEST_F(EvalProgram, ScoresWhatItCanAndSaysTheRest) {
  make_clip("out/a", 2, 32, 32, pattern_distorted(32, 32));
  make_clip("gt/a", 2, 32, 32, pattern_reference);
  write_file("out/b.mp4", "text");
  make_clip("gt/b", 2, 32, 32, pattern_reference);
  const std::string arguments =
      "--output out --reference gt --metrics psnr,ssim,lpips --protocol dove "
      "--published UDM10 --json r.json --csv r.csv --html r.html";
  EXPECT_EQ(run(arguments), 1);
  EXPECT_THAT(said(), HasSubstr("error: b: "));
  EXPECT_THAT(said(), HasSubstr("lpips: not computed: run oasis-models get lpips-alex"));
  EXPECT_THAT(said(), HasSubstr("25.63"));
  const auto json = nlohmann::json::parse(read_file("r.json"));
  EXPECT_EQ(json.at("count"), 1);
  EXPECT_EQ(json.at("protocol"), "dove");
  EXPECT_EQ(json.at("clips")[0].at("per_frame").at("psnr_rgb").size(), 2U);
  EXPECT_THAT(read_file("r.csv"), HasSubstr("mean"));
  EXPECT_THAT(read_file("r.html"), HasSubstr("</html>"));
  EXPECT_EQ(run(arguments), 1);
  EXPECT_THAT(said(), HasSubstr("a: already done"));
  EXPECT_EQ(run("--output out --reference gt --metrics psnr"), 6);
}

TEST_F(EvalProgram, MissingWeightsGetOneMessage) {
  for (const char* clip : {"set/hq/a", "set/lq/seed0/a", "set/lq/seed1/a"})
    make_clip(clip, 2, 32, 32, pattern_reference);
  for (const char* arguments : {"--output set/lq/seed0 --reference set/hq",
                                "--model bicubic --dataset set --output out --quiet"}) {
    ASSERT_EQ(run(arguments), 0) << said();
    EXPECT_THAT(said(), HasSubstr("lpips-alex"));
    EXPECT_EQ(said().find("oasis-models get"), said().rfind("oasis-models get")) << said();
  }
}

TEST_F(EvalProgram, ExitCodes) {
  EXPECT_EQ(run("--help"), 0);
  EXPECT_EQ(run("--weights-help"), 0);
  EXPECT_EQ(run(""), 2);
  EXPECT_EQ(run("--output out --metrics nosuch"), 2);
  EXPECT_EQ(run("--output nowhere"), 3);
  write_file("out/a.mp4", "text");
  EXPECT_EQ(run("--output out --metrics luma_pulse"), 3);
  std::filesystem::remove_all(folder_ / "out");
  make_clip("out/a", 2, 32, 32, pattern_reference);
  EXPECT_EQ(run("--output out --metrics dover"), 3);
  EXPECT_EQ(run("--output out --metrics luma_pulse --json"), 0);
  make_clip("one", 1, 32, 32, pattern_reference);
  EXPECT_EQ(run("--output one --metrics ewarp --flow dis"), 3) << said();
  EXPECT_EQ(run("--output one --metrics ewarp,LUMA_PULSE --flow DIS --align Refuse"), 0) << said();
  EXPECT_EQ(run("--output nowhere --precision FP32"), 3) << said();
  EXPECT_FALSE(std::filesystem::exists(folder_ / "out.clips" / ".part"));
}

TEST_F(EvalProgram, ComparesResultsAndFolders) {
  make_clip("gt/a", 2, 32, 32, pattern_reference);
  make_clip("one/a", 2, 32, 32, pattern_distorted(32, 32));
  make_clip("two/a", 2, 32, 32, pattern_reference);
  ASSERT_EQ(run("--output one --reference gt --metrics psnr --protocol dove --json one.json"), 0);
  EXPECT_EQ(run("--compare one.json two --reference gt --metrics psnr --protocol dove --json "
                "c.json --html c.html --csv c.csv"),
            0)
      << said();
  EXPECT_THAT(said(), HasSubstr("on 1 of 1 clip"));
  const auto json = nlohmann::json::parse(read_file("c.json"));
  EXPECT_EQ(json.at("differences")[0].at("method"), "two");
  EXPECT_GT(json.at("differences")[0].at("mean_difference"), 40);
  EXPECT_THAT(read_file("c.csv"), HasSubstr("psnr_rgb,two,80,"));
}

TEST_F(EvalProgram, NamesMethodsByWhatDiffersInTheirPaths) {
  for (const std::string name : {"gt", "x/v1.0/set", "x/v1.5/set", "x/set"}) {
    make_clip(name + "/a", 1, 32, 32, pattern_reference);
  }
  ASSERT_EQ(run("x/set gt --metrics psnr --json x/r.json"), 0) << said();
  for (const auto& [paths, expected] : {std::pair{"x/v1.0/set ./x/v1.5/set/ gt", "v1.0,v1.5,gt,"},
                                        {"x/v1.0 x/v1.5", "v1.0,v1.5,"},
                                        {"x/set x/v1.0/set", "set,v1.0/set,"},
                                        {"x/set x/r.json", "set,r.json,"},
                                        {"x/set x/set", "set,set (2),"}}) {
    ASSERT_EQ(run(std::string("--reference gt --metrics psnr --json c.json --compare ") + paths), 0)
        << said();
    const auto json = nlohmann::json::parse(read_file("c.json"));
    std::string names;
    for (const auto& method : json.at("methods")) names += method.value("method", "") + ",";
    EXPECT_EQ(names, expected);
  }
}

TEST_F(EvalProgram, AComparisonShowsPublishedRows) {
  make_clip("gt", 1, 32, 32, pattern_reference);
  ASSERT_EQ(run("gt gt --metrics psnr --json r.json"), 0) << said();
  ASSERT_EQ(run("--compare r.json r.json --published UDM10 --json c.json --html c.html"), 0);
  for (const std::string& text : {said(), read_file("c.json"), read_file("c.html")}) {
    EXPECT_THAT(text, HasSubstr("SeedVR2"));
  }
  EXPECT_EQ(run("--compare r.json r.json --published unknown"), 2) << said();
}

TEST_F(EvalProgram, DownloadingWeightsHidesNoOtherOption) {
  const std::string download = "--offline --download-weights --metrics ";
  for (const auto& [arguments, advice] :
       {std::pair{"psnr --model bicubic --dataset set", "--dataset needs --output"},
        {"psnr --reference gt", "pass either --output"},
        {"lpips --weights own", "omit --weights"},
        {"lpips --weights own out gt", "omit --weights"}}) {
    EXPECT_EQ(run(download + arguments), 2) << arguments;
    EXPECT_THAT(said(), HasSubstr(advice));
  }
  for (const auto& file : metric_named("lpips", {}).files) write_file("own/" + file.names[0], "");
  EXPECT_EQ(run(download + "lpips --weights own"), 0) << said();
}

TEST_F(EvalProgram, ResultsKeepNamesApartThatAreNotUtf8) {
  for (const std::string name : {"caf\xe8", "caf\xe9", "caf\xc3\xa9"}) {
    make_clip("gt/" + name, 1, 32, 32, pattern_reference);
    make_clip("out/" + name, 1, 32, 32, pattern_distorted(32, 32));
  }
  ASSERT_EQ(run("out gt --metrics psnr --json r.json --csv r.csv --html r.html"), 0) << said();
  for (const char* file : {"r.json", "r.csv", "r.html"}) {
    EXPECT_THAT(read_file(file), testing::AllOf(HasSubstr("%E9"), HasSubstr("caf\xc3\xa9")));
  }
  EXPECT_EQ(run("--compare r.json out --reference gt --metrics psnr"), 0);
  EXPECT_THAT(said(), HasSubstr("of 3 clips"));
}

/// FFmpeg's own numbers of the same 8-bit frames: "... psnr_avg:26.77 ...", a line a frame.
TEST_F(EvalProgram, PsnrIsThatOfFfmpegsFilter) {
  make_clip("gt", 3, 64, 48, pattern_reference);
  make_clip("out", 3, 64, 48, [](int t, int c, int y, int x) {
    return std::min(255, pattern_distorted(48, 64)(t, c, y, x) + 2 * t);
  });
  ASSERT_EQ(run("--output out --reference gt --metrics psnr_rgb --json r.json"), 0) << said();
  test::make_clip("-",
                  "-i out/%d.png -i gt/%d.png -lavfi "
                  "'[0:v]format=gbrp[a];[1:v]format=gbrp[b];[a][b]psnr=stats_file=log' -f null",
                  folder_);
  const auto json = nlohmann::json::parse(read_file("r.json"));
  const auto& curve = json.at("clips")[0].at("per_frame").at("psnr_rgb");
  std::istringstream log(read_file("log"));
  std::size_t frames = 0;
  for (std::string line; std::getline(log, line); ++frames) {
    const auto at = line.find("psnr_avg:");
    ASSERT_NE(at, std::string::npos);
    EXPECT_NEAR(curve.at(frames).get<double>(), std::stod(line.substr(at + 9)), 0.01);
  }
  EXPECT_EQ(frames, 3U);
}

TEST_F(EvalProgram, ComparesSingleClipsThatHaveOneReference) {
  make_clip("gt/clip", 2, 32, 32, pattern_reference);
  make_clip("gt/other", 2, 32, 32, pattern_reference);
  make_clip("a", 2, 32, 32, [](int, int, int, int) { return 77; });
  for (const char* name : {"b", "all/clip", "all/other"}) {
    make_clip(name, 2, 32, 32, pattern_distorted(32, 32));
  }
  for (const char* scored : {"a gt/clip --json a.json", "b ./gt/clip/ --json b.json",
                             "b gt/other --json other.json", "all gt --json all.json"}) {
    ASSERT_EQ(run(std::string(scored) + " --metrics psnr_y"), 0) << said();
  }
  for (const char* methods : {"a b --reference gt/clip", "a.json b.json", "a.json all.json",
                              "a.json b --reference gt/clip", "a.json b.json all.json"}) {
    EXPECT_EQ(run(std::string("--metrics psnr_y --compare ") + methods), 0) << said();
    EXPECT_THAT(said(), HasSubstr("on 1 of 1 clip")) << methods;
  }
  EXPECT_EQ(run("--compare a.json other.json"), 3) << said();
}

TEST_F(EvalProgram, ExplainsAnInfinitePsnr) {
  make_clip("gt/a", 3, 32, 32, [](int t, int, int, int) { return t == 0 ? 0 : 100; });
  make_clip("out/a", 3, 32, 32, [](int t, int, int, int) { return t == 0 ? 0 : 101; });
  for (const char* pass : {"scored", "cached"}) {
    ASSERT_EQ(run("out gt --metrics psnr_rgb --quiet --json r.json"), 0) << said();
    EXPECT_THAT(said(), HasSubstr("infinite because 1 of 3 frames")) << pass;
    EXPECT_THAT(said(), HasSubstr("the others average 48.13 dB")) << pass;
  }
  run("--compare r.json r.json");
  EXPECT_THAT(said(), HasSubstr("is infinite for a"));
}

}  // namespace
}  // namespace oasis::eval
