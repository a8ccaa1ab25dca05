#ifdef OASIS_WITH_MEDIA

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "model/oasis/oasis_model.h"
#include "routing/media/route.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/paths.h"

namespace oasis::routing {
namespace {

class RouteValidation : public test::FolderTest {
 protected:
  RouteValidation() {
    create_directory(folder_ / "clips");
    for (const std::string name : {"testsrc", "testsrc2", "mandelbrot"}) {
      make_clip("clips/" + name + ".mkv", "-f lavfi -i " + name + "=s=96x64 -frames:v 5 -c:v ffv1");
    }
  }

  int run(const std::string& options) const {
    return shell(test::forked(fmt::format(
        "oasis-route --device cpu --precision fp32 --threads 1 --frames 5 --videos clips --out out "
        "--json report.json --model {} {}",
        model_, options)));
  }

  nlohmann::json report(const std::string& options) const {
    EXPECT_EQ(run(options), 0) << said();
    return nlohmann::json::parse(read_file("report.json"));
  }

  std::string model_ = test::source_dir() + "/models/oasis-mini";
};

TEST_F(RouteValidation, PoolsTheChangeOfTheVelocityOverUnscoredClips) {
  report("--count 1 --rho 0.4,1");
  const std::string map = read_file("out/head_map.yaml");
  const auto json = report("--count 1 --rho 0.4,1 --validate");
  EXPECT_EQ(read_file("out/head_map.yaml"), map);
  ASSERT_EQ(json.at("validation_videos").size(), 2);

  const auto network = model::Network::load(model_, {c10::kCPU, at::kFloat});
  const auto velocities = [&](const nn::HeadPatterns& heads) {
    network.dit->set_head_patterns(heads, {});
    ClipSettings settings;
    settings.frames = 5;
    std::vector<at::Tensor> all;
    for (const auto& name : json.at("validation_videos").get<std::vector<std::string>>()) {
      EXPECT_THAT(map, testing::Not(testing::HasSubstr(name)));
      const at::Tensor z =
          network.project(read_clip({name, folder_ / "clips" / name}, settings, 1));
      all.push_back(z - network.restore(z));
    }
    return at::cat(all);
  };
  const at::Tensor global = velocities(nn::all_global(4, 6).layers);
  const auto change = [&](const nn::HeadPatterns& heads) {
    return ((velocities(heads) - global).norm() / global.norm()).item<double>();
  };
  const auto& routed = json.at("validation").at(0);
  const auto& intra = json.at("validation_patterns").at("intra");
  EXPECT_NEAR(routed.at("change"),
              change(nn::read_head_map(folder_ / "out/head_map.yaml", 4, 6).layers), 1e-4);
  EXPECT_NEAR(intra.at("change"), change({4, std::vector<std::string>(6, "intra")}), 1e-4);
  EXPECT_EQ(intra.at("flops_fraction"), 0.5);
  const auto& wide = routed.at("wide_window");
  EXPECT_NEAR(wide.at("change"), change({4, std::vector(6, wide.at("pattern").get<std::string>())}),
              1e-4);
  EXPECT_LT(routed.at("shuffled_range").at(0), routed.at("shuffled_change"));
  EXPECT_GT(routed.at("shuffled_range").at(1), routed.at("shuffled_change"));
  EXPECT_EQ(json.at("validation").at(1).at("flops_fraction"), 1);
  EXPECT_EQ(json.at("validation").at(1).at("shuffled_change"), 0);
  const std::string line =
      fmt::format("{:.2f}%; on random", 100 * routed.at("change").get<double>());
  EXPECT_THAT(said(), testing::HasSubstr(line));
  EXPECT_THAT(read_file("out/summary.txt"), testing::HasSubstr(line));
}

TEST_F(RouteValidation, TakesGivenVideosOrElseScoredOnesWithANote) {
  write_file("clips/broken.mkv", "no video");
  EXPECT_EQ(report("--validate").at("validation_videos_scored"), 3);
  EXPECT_THAT(said(), testing::HasSubstr("also scored"));
  make_clip("new.mkv", "-f lavfi -i smptebars=s=96x64 -frames:v 5 -c:v ffv1");
  ASSERT_EQ(shell("mkdir many && for n in $(seq 9); do cp new.mkv many/$n.mkv; done"), 0);
  EXPECT_EQ(report("--validate many").at("validation_videos").size(), 8);
  EXPECT_THAT(said(), testing::Not(testing::HasSubstr("also scored")));
  EXPECT_EQ(run("--validate clips/broken.mkv"), 3) << said();
  EXPECT_EQ(run("--validate missing"), 3) << said();
}

TEST_F(RouteValidation, ACopyOfAScoredClipIsNotHeldOut) {
  make_clip("copy.avi", "-i clips/testsrc.mkv -c copy");
  EXPECT_EQ(report("--validate copy.avi").at("validation_videos_scored"), 1);
}

TEST_F(RouteValidation, UnreadableClipsLeaveTheMapAndOnlyTenAreNamed) {
  for (int i = 0; i < 13; ++i) write_file(fmt::format("broken/{}.mkv", i), "no video");
  EXPECT_EQ(run("--count 1 --validate broken"), 3);
  EXPECT_THAT(said(), testing::HasSubstr("validation: 3 more"));
  EXPECT_TRUE(exists(folder_ / "out/head_map.yaml"));
}

TEST_F(RouteValidation, AGivenMapIsMeasuredWithoutScoring) {
  const auto routed =
      report("--define 'column=dx == 0' --patterns column,window --budget 0.4 --validate");
  ASSERT_EQ(shell("mv out first"), 0);
  EXPECT_EQ(report("--map first/head_map.yaml --validate").at("validation"),
            routed.at("validation"));
  EXPECT_FALSE(exists(folder_ / "out/statistics"));
  EXPECT_THAT(read_file("out/validation.txt"), testing::HasSubstr("all column"));

  nn::HeadMap map = nn::all_global(4, 6);
  map.layers.assign(4, std::vector<std::string>(6, "window"));
  map.window = {1, 1, 1};
  nn::write_head_map(folder_ / "narrow.yaml", map);
  const auto narrow = report("--map narrow.yaml --validate clips/testsrc.mkv");
  EXPECT_EQ(narrow.at("validation_videos").size(), 1);
  EXPECT_NEAR(narrow.at("validation").at(0).at("flops_fraction"), 1.0 / 48, 1e-9);

  nn::write_head_map(folder_ / "small.yaml", nn::all_global(2, 6));
  EXPECT_EQ(run("--map small.yaml --validate"), 2) << said();
  EXPECT_EQ(run("--map narrow.yaml"), 2) << said();
  EXPECT_EQ(run("--map narrow.yaml --validate --rho 0.5"), 2) << said();
}

TEST_F(RouteValidation, TheWideWindowIsTheLargestWithinTheMapsFlops) {
  const auto effect_of = [&](const std::string& pattern) {
    nn::HeadMap map = nn::all_global(4, 6);
    map.layers.assign(4, std::vector(6, pattern));
    nn::write_head_map(folder_ / "map.yaml", map);
    return report("--map map.yaml --validate clips/testsrc.mkv").at("validation").at(0);
  };
  // On 2x4x6 tokens, intra-frame costs 288/576, a square of 3 costs 160, and one of 5 costs 336.
  const auto wide = effect_of("intra").at("wide_window");
  EXPECT_EQ(wide.at("pattern"), "window:3x3x3");
  EXPECT_NEAR(wide.at("flops_fraction"), 160.0 / 576, 1e-9);
  EXPECT_THAT(read_file("out/validation.txt"), testing::HasSubstr("all window:3x3x3"));
  EXPECT_EQ(effect_of("window").at("wide_window").at("pattern"), "window:3x5x5");
  EXPECT_EQ(effect_of("global").at("wide_window").at("pattern"), "window:3x11x11");
  EXPECT_FALSE(effect_of("window:1x1x1").contains("wide_window"));
}

TEST_F(RouteValidation, AVelocityOfZeroGetsAMessage) {
  model_ = folder_ / "untrained";
  model::initialise_model_folder(model_, model::nano_description(), 1);
  EXPECT_TRUE(report("--count 1 --validate").at("validation").at(0).at("change").is_null());
  EXPECT_THAT(said(), testing::HasSubstr("velocity is zero"));
}

TEST_F(RouteValidation, TheOutputScoreHasItsOwnStatisticsAndReports) {
  const std::string custom = "--define 'column=dx == 0' ";
  report(custom);
  const std::string scores = read_file("out/scores.csv");
  const auto json = report(custom + "--score output --stability 2");
  EXPECT_EQ(json.at("videos_from_earlier_run"), 0);
  EXPECT_FALSE(json.contains("scores_differ"));
  EXPECT_THAT(read_file("out/scores.csv"),
              testing::StartsWith(
                  "layer,head,kind,output_intra,output_window,output_column,kind_by_output\n"));
  const auto again = report(custom + "--score output --budget 0.5 --validate");
  EXPECT_EQ(again.at("videos_from_earlier_run"), 3);
  EXPECT_EQ(again.at("validation").at(0).at("flops_fraction"), again.at("flops_fraction"));
  EXPECT_EQ(report(custom).at("videos_from_earlier_run"), 3);
  EXPECT_EQ(read_file("out/scores.csv"), scores);
}

}  // namespace
}  // namespace oasis::routing

#endif
