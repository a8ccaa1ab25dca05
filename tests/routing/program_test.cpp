#ifdef OASIS_WITH_MEDIA

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "model/oasis/oasis_model.h"
#include "oasis/nn/head_map.h"
#include "support/file_steps.h"
#include "support/forked.h"
#include "support/paths.h"
#include "support/waiting.h"

namespace {

namespace fs = std::filesystem;

std::string text_of(const fs::path& path) {
  std::ifstream file(path, std::ios::binary);
  EXPECT_TRUE(file.good()) << path;
  return {std::istreambuf_iterator<char>(file), {}};
}

/// A small random model and folders of images as videos.
class RouteProgram : public testing::Test {
 protected:
  static constexpr int kFrames = 17;

  void SetUp() override {
    std::string name = (fs::temp_directory_path() / "oasis-route-test-XXXXXX").string();
    ASSERT_NE(mkdtemp(name.data()), nullptr);
    folder_ = name;
    auto about = oasis::model::nano_description();
    about.dit.layers = about.dit.num_heads = 2;
    oasis::model::initialise_model_folder(folder_ / "model", about, 1);
  }
  void TearDown() override { fs::remove_all(folder_); }

  /// A "video" of 64x64 pixels: a pattern that moves.
  void make_video(const std::string& name, int seed, int frames = kFrames) const {
    fs::create_directories(folder_ / name);
    for (int t = 0; t < frames; ++t) {
      std::ofstream file(folder_ / name / (std::to_string(t) + ".ppm"), std::ios::binary);
      file << "P6\n64 64\n255\n";
      for (int i = 0; i < 64 * 64 * 3; ++i) {
        const int x = i / 3 % 64 + t * (seed % 3), y = i / 192;
        file.put(static_cast<char>((x * x * (1 + seed) / 7 + y * (i % 3 + 3)) % 251));
      }
    }
  }

  void make_list(const std::string& name, const std::string& lines) const {
    std::ofstream(folder_ / name) << lines;
  }

  /// Five videos and two orders of listing them.
  void make_five() const {
    for (int i = 0; i < 5; ++i) make_video("clip" + std::to_string(i), i);
    make_list("list.txt", "clip0\nclip1\nclip2 # the third\n\nclip3\nclip4\n");
    make_list("turned.txt", "clip4\nclip3\nclip2\nclip1\nclip0\nclip1\n");
  }

  std::string command(std::string arguments) const {
    for (size_t at; (at = arguments.find("{}")) != std::string::npos;) {
      arguments.replace(at, 2, folder_.string());
    }
    return "oasis-route --precision fp32 --model " + (folder_ / "model").string() + " " + arguments;
  }

  /// Runs the program; `{}` in arguments stands for the test's folder.
  int run(const std::string& arguments) const {
    const int status =
        std::system((oasis::test::forked(command(arguments)) + " >/dev/null 2>&1").c_str());
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  }

  void expect_same_results(const std::string& a, const std::string& b) const {
    for (const char* file : {"head_map.yaml", "scores.csv", "videos.txt", "summary.txt",
                             "head_map.png", "stability.csv", "stability.png"}) {
      EXPECT_EQ(text_of(folder_ / a / file), text_of(folder_ / b / file)) << file;
    }
  }

  fs::path folder_;
};

TEST_F(RouteProgram, WritesAMapThatTheModelTakes) {
  make_five();
  ASSERT_EQ(run("--videos {}/list.txt --out {}/out --rho 0.5 --stability 4 --attention 0:1,1:0 "
                "--json {}/report.json"),
            0);
  for (const char* picture : {"attention.png", "query_attention.png"}) {
    EXPECT_GT(fs::file_size(folder_ / "out" / picture), 1000U) << picture;
  }
  const auto map = oasis::nn::read_head_map(folder_ / "out/head_map.yaml", 2, 2);
  EXPECT_EQ(count_heads(map, "global"), 2);
  EXPECT_EQ(map.videos, 5);
  EXPECT_EQ(map.score, "forward_floor");
  EXPECT_TRUE(map.note.ends_with(" on 5 clips")) << map.note;
  EXPECT_EQ(text_of(folder_ / "out/head_map.yaml").find("clip0"), std::string::npos);
  EXPECT_NE(text_of(folder_ / "out/videos.txt").find("clip0"), std::string::npos);
  const auto report = nlohmann::json::parse(text_of(folder_ / "report.json"));
  EXPECT_EQ(report.at("heads").at("global"), 2);
  EXPECT_EQ(report.at("stability").at("videos_per_subset"), 2);
  EXPECT_EQ(text_of(folder_ / "out/summary.txt").find("2 of 4 heads stay global; "), 0U);
  const std::string image = text_of(folder_ / "out/head_map.png");
  for (const std::string seed : {"1", "2", "3"}) {  // The first two subsets share no video.
    ASSERT_EQ(run("--videos {}/list.txt --out {}/out --rho 0.25 --stability 2 --json {}/two.json "
                  "--seed " + seed),
              0);
    EXPECT_EQ(nlohmann::json::parse(text_of(folder_ / "two.json"))["stability"]["video_overlap"],
              0);
  }
  EXPECT_TRUE(text_of(folder_ / "out/head_map.png") != image) << "it shows another map";
  fs::copy(folder_ / "out/head_map.yaml", folder_ / "model/head_map.yaml",
           fs::copy_options::overwrite_existing);
  EXPECT_NO_THROW(oasis::model::OasisModel::load(folder_ / "model", {}));
}

TEST_F(RouteProgram, AnUntrainedModelIsRoutedOnTheLatentsOfItsEncoder) {
  auto about = oasis::model::mini_description();
  about.dit.layers = 1;
  fs::remove_all(folder_ / "model");
  oasis::model::initialise_model_folder(folder_ / "model", about, 1);
  make_video("clip", 1, 5);
  make_list("list.txt", "clip\n");
  ASSERT_EQ(run("--videos {}/list.txt --frames 5 --out {}/out --json {}/report.json"), 0);
  EXPECT_EQ(nlohmann::json::parse(text_of(folder_ / "report.json")).at("latent"), "encoder");
}

TEST_F(RouteProgram, ScoresAnySetOfPatternsWithinABudget) {
  make_video("a", 1, 5);
  make_video("b", 2, 5);
  make_list("list.txt", "a\nb\n");
  const std::string common = "--videos {}/list.txt --frames 5 --out {}/out --json {}/report.json ";
  const auto report = [this] { return nlohmann::json::parse(text_of(folder_ / "report.json")); };
  ASSERT_EQ(run(common), 0);
  EXPECT_FALSE(report().contains("flops_fraction"));

  ASSERT_EQ(
      run(common + "--patterns global,window:1x3x3,intra,window:1x1x1 --budget 0.4 --stability 2"),
      0);
  EXPECT_EQ(report().at("videos_from_earlier_run"), 0);  // those were of other patterns
  EXPECT_TRUE(report().at("rho").is_null());
  EXPECT_TRUE(report().at("stability").contains("jaccard_window:1x3x3"));
  EXPECT_TRUE(text_of(folder_ / "out/scores.csv")
                  .starts_with("layer,head,kind,forward_floor_window:1x3x3,forward_floor_intra,"
                               "forward_floor_window:1x1x1,kind_by_forward_floor,"));
  const auto map = oasis::nn::read_head_map(folder_ / "out/head_map.yaml", 2, 2);
  EXPECT_EQ(map.budget, 0.4);
  // Pairs of one head on the clips' grid of 2x4x4 tokens.
  const std::map<std::string, std::int64_t> pairs = {
      {"global", 1024}, {"intra", 512}, {"window:1x3x3", 200}, {"window:1x1x1", 32}};
  std::int64_t total = 0;
  for (const auto& [name, of_head] : pairs) {
    EXPECT_EQ(report().at("heads").at(name), count_heads(map, name)) << name;
    total += of_head * count_heads(map, name);
  }
  const double fraction = static_cast<double>(total) / 4096;
  EXPECT_DOUBLE_EQ(report().at("flops_fraction").get<double>(), fraction);
  EXPECT_LE(fraction, 0.4);
  EXPECT_GT(fraction, 0.3);

  EXPECT_EQ(run(common + "--patterns intra --budget 0.4"), 2);  // intra alone takes half
  EXPECT_EQ(run(common + "--budget 0.5 --rho 0.5"), 2);
  for (const char* wrong : {"local", "global", "intra,intra", "window:2x3x3"}) {
    EXPECT_EQ(run(common + "--patterns " + wrong), 2) << wrong;
  }
}

TEST_F(RouteProgram, DependsOnNeitherOrderNorThreadsNorInterruption) {
  make_five();
  ASSERT_EQ(run("--videos {}/list.txt --out {}/a --stability 3 --threads 1"), 0);
  ASSERT_EQ(run("--videos {}/turned.txt --out {}/b --stability 3 --threads 2"), 0);
  expect_same_results("a", "b");
  int removed = 0;
  for (const auto& entry : fs::directory_iterator(folder_ / "b/statistics")) {
    if (removed++ < 2) fs::remove(entry.path());
  }
  ASSERT_EQ(run("--videos {}/list.txt --out {}/b --stability 3 --json {}/report.json"), 0);
  expect_same_results("a", "b");
  const auto report = nlohmann::json::parse(text_of(folder_ / "report.json"));
  EXPECT_EQ(report.at("videos_from_earlier_run"), 3);
}

TEST_F(RouteProgram, MeasuresAnewWithAnotherProjector) {
  make_video("clip", 1);
  make_list("one.txt", "clip\n");
  const auto videos_kept = [this] {
    EXPECT_EQ(run("--videos {}/one.txt --out {}/out --json {}/report.json"), 0);
    return nlohmann::json::parse(text_of(folder_ / "report.json")).at("videos_from_earlier_run");
  };
  EXPECT_EQ(videos_kept(), 0);
  EXPECT_EQ(videos_kept(), 1);
  auto about = oasis::model::nano_description();
  about.dit.layers = about.dit.num_heads = 2;
  oasis::model::initialise_model_folder(folder_ / "other", about, 2);
  fs::copy(folder_ / "other/projector.safetensors",
           oasis::model::averaged_weights_file(folder_ / "model", "projector"));
  EXPECT_EQ(videos_kept(), 0);
  EXPECT_EQ(videos_kept(), 1);
}

TEST_F(RouteProgram, DegradesTheVideosByAPipeline) {
  make_five();
  const auto scores = [this](const std::string& out, const std::string& options) {
    EXPECT_EQ(run("--videos {}/list.txt --frames 5 --out {}/" + out + " " + options), 0);
    return text_of(folder_ / out / "scores.csv");
  };
  const std::string bicubic = scores("bicubic", "");
  const std::string first = scores("first", "--degrade stage1 --threads 1");
  EXPECT_EQ(scores("again", "--degrade stage1 --threads 2"), first);
  EXPECT_NE(first, bicubic);
  EXPECT_NE(scores("other", "--degrade stage2"), first);
  EXPECT_NE(scores("first", "--degrade stage1 --seed 1"), first);  // not from the statistics kept
  EXPECT_EQ(run("--videos {}/list.txt --out {}/wrong --degrade stage3"), 2);
  EXPECT_EQ(run("--videos {}/list.txt --out {}/wrong --degrade stage1 --lq"), 2);
}

TEST_F(RouteProgram, GoesOnAfterKill) {
  make_five();
  ASSERT_EQ(run("--videos {}/list.txt --out {}/a --stability 3"), 0);
  const auto line = command("--videos {}/list.txt --out {}/b --stability 3");
  const pid_t child = oasis::test::start_stepping("exec " + line + " >/dev/null 2>&1");
  const auto a_video_is_finished = [&] {
    std::error_code none;
    return std::ranges::any_of(fs::directory_iterator(folder_ / "b/statistics", none),
                               [](const auto& file) { return file.path().extension() == ".json"; });
  };
  ASSERT_TRUE(oasis::test::step_until(child, a_video_is_finished));
  ASSERT_EQ(oasis::test::exit_status_after(SIGKILL, child), -SIGKILL);
  ASSERT_EQ(run("--videos {}/list.txt --out {}/b --stability 3"), 0);
  expect_same_results("a", "b");
}

TEST_F(RouteProgram, SkipsAndNamesWhatCannotBeUsed) {
  make_video("good", 1);
  make_video("short", 2, 3);
  make_list("broken.mp4", "no video");
  make_list("list.txt", "good\nshort\nbroken.mp4\nabsent.mp4\n");
  ASSERT_EQ(run("--videos {}/list.txt --out {}/out --json {}/report.json"), 0);
  const auto summary = text_of(folder_ / "out/summary.txt");
  for (const char* name : {"short", "broken.mp4", "absent.mp4"}) {
    EXPECT_NE(summary.find(name), std::string::npos) << name;
  }
  EXPECT_EQ(oasis::nn::read_head_map(folder_ / "out/head_map.yaml", 2, 2).videos, 1);
  make_list("list.txt", "short\n");
  EXPECT_EQ(run("--videos {}/list.txt --out {}/none"), 3);
}

TEST_F(RouteProgram, RefusesWrongUse) {
  make_video("clip", 1);
  make_list("list.txt", "clip\n");
  EXPECT_EQ(run("--videos {}/list.txt --out {}/out --rho 1.5"), 2);
  EXPECT_EQ(run("--videos {}/list.txt --out {}/out --score sharpness"), 2);
  EXPECT_EQ(run("--videos {}/list.txt --out {}/out --frames 16"), 2);
  EXPECT_EQ(run("--videos {}/list.txt --out {}/out --crop 640"), 2);
  EXPECT_EQ(run("--videos {}/list.txt --out {}/out --on-base"), 2);
  EXPECT_EQ(run("--videos {}/list.txt --out {}/out --attention 0:2"), 2);  // of two heads
  EXPECT_EQ(run("--videos {}/list.txt --out {}/out --attention first"), 2);
  EXPECT_EQ(run("--out {}/out"), 2);  // there is no folder "videos" to default to
  EXPECT_EQ(run("--videos {}/nowhere --out {}/out"), 3);
  EXPECT_EQ(run("--help"), 0);
}

}  // namespace

#endif  // OASIS_WITH_MEDIA
