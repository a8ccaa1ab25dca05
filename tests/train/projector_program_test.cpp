// Ridge initialisation by program: oasis-convert, oasis-train --ridge, then oasis-route --on-base.
#ifdef OASIS_WITH_MEDIA

#include <gtest/gtest.h>

#include <cmath>
#include <fstream>
#include <nlohmann/json.hpp>

#include "data/packed_samples.h"
#include "model/oasis/model_description.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/paths.h"
#include "tiny_training.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

class ProjectorPrograms : public test::FolderTest {
 protected:
  void SetUp() override {
    data::PackedWriter writer(folder_ / "packed", 4);
    for (std::uint64_t i = 0; i < 4; ++i) writer.add(testing::WavesSource().sample(i), i);
    writer.finish();
    std::ofstream(folder_ / "run.yaml")
        << "output: " << (folder_ / "run").string() << "\nstart: " << (folder_ / "model").string()
        << "\nhead_map: all_global\ndegradation: bicubic\nprecision: fp32\n"
        << "train: {parts: dit, steps: 1}\nbatch: {global: 1}\n"
        << "data: {train: " << (folder_ / "packed").string()
        << ", frames: 5, width: 64, height: 64}\n"
        << "loss: {latent: 1.0, lpips: off, warp: off}\n"
        << "projector_init: ridge\nprojector_init_samples: 2\n";
    ASSERT_EQ(run("oasis-convert init --size nano --vae {}/model"), 0);
  }

  /// A moving pattern of 17 frames of 64x64 pixels as a folder of images.
  void make_video() const {
    fs::create_directories(folder_ / "clip");
    for (int t = 0; t < 17; ++t) {
      std::ofstream file((folder_ / "clip") / (std::to_string(10 + t) + ".ppm"), std::ios::binary);
      file << "P6\n64 64\n255\n";
      for (int i = 0; i < 64 * 64 * 3; ++i) {
        file.put(static_cast<char>((i / 3 % 64 * 3 + t * 2 + i / 192 * (i % 3 + 1)) % 251));
      }
    }
    std::ofstream(folder_ / "videos.txt") << (folder_ / "clip").string() << "\n";
  }

  /// Runs a program of the build; `{}` stands for the test's folder.
  int run(std::string line) const {
    for (std::size_t at; (at = line.find("{}")) != std::string::npos;) {
      line.replace(at, 2, folder_.string());
    }
    return shell(test::forked(line) + " --quiet");
  }
};

TEST_F(ProjectorPrograms, RoutingOnBaseTakesTheFittedProjector) {
  make_video();
  const std::string route =
      "oasis-route --model {}/model --videos {}/videos.txt --count 1 --on-base --out {}/";
  fs::copy(folder_ / "model/vae_encoder.safetensors", folder_ / "kept.safetensors");
  fs::remove(folder_ / "model/vae_encoder.safetensors");
  EXPECT_EQ(run(route + "refused"), 2) << said();
  EXPECT_EQ(run("oasis-train --config {}/run.yaml --ridge 2"), 2) << said();
  fs::copy(folder_ / "kept.safetensors", folder_ / "model/vae_encoder.safetensors");

  ASSERT_EQ(run("oasis-train --config {}/run.yaml --ridge 2 --json"), 0) << said();
  const auto report = nlohmann::json::parse(said());
  EXPECT_EQ(report.at("samples"), 2);
  EXPECT_EQ(report.at("channels").size(), 16U);
  EXPECT_GT(report.at("all").at("r2").get<double>(), 0.0);
  EXPECT_TRUE(model::projector_is_fit(folder_ / "model"));
  EXPECT_EQ(run("oasis-convert verify {}/model"), 0) << said();

  fs::remove(folder_ / "model/vae_encoder.safetensors");
  EXPECT_EQ(run(route + "routed"), 0) << said();
  EXPECT_TRUE(fs::exists(folder_ / "routed/head_map.yaml"));
}

TEST_F(ProjectorPrograms, TheFitGivesNoChangedFileANewHash) {
  std::ofstream(folder_ / "model/dit.safetensors", std::ios::app) << " ";
  EXPECT_EQ(run("oasis-train --config {}/run.yaml --ridge 2"), 3) << said();
  EXPECT_NE(said().find("dit.safetensors: its hash differs"), std::string::npos) << said();
}

TEST_F(ProjectorPrograms, TrainingFitsARandomProjectorFirstAndOnlyOnce) {
  ASSERT_EQ(run("oasis-train --config {}/run.yaml"), 0) << said();
  EXPECT_TRUE(model::projector_is_fit(folder_ / "model"));
  const auto fitted = fs::last_write_time(folder_ / "model/projector.safetensors");
  ASSERT_EQ(run("oasis-train --config {}/run.yaml --set output={}/again"), 0) << said();
  EXPECT_EQ(fs::last_write_time(folder_ / "model/projector.safetensors"), fitted);
  EXPECT_TRUE(model::projector_is_fit(folder_ / "again/model"));
  // A model that was trained without a map goes on without one.
  ASSERT_EQ(run("oasis-train --config {}/run.yaml --set start={}/again/model --set head_map=start "
                "--set loss.latent=off --set output={}/third"),
            0)
      << said();
  EXPECT_TRUE(fs::exists(folder_ / "third/model/model.yaml"));
  EXPECT_FALSE(fs::exists(folder_ / "third/model/head_map.yaml"));
}

TEST_F(ProjectorPrograms, HeadsStayGlobalAsTheConfigurationSays) {
  std::string start = "model";
  for (const char* rho : {"0.25", "0.5"}) {  // the second finds another map in its start folder
    ASSERT_EQ(run("oasis-train --config {}/run.yaml --set head_map=start --set start={}/" + start +
                  " --set rho=" + rho + " --set output={}/" + rho),
              0)
        << said();
    start = std::string(rho) + "/model";
    const auto map = model::read_model_description(folder_ / start).head_map.value();
    const auto heads = static_cast<double>(map.layers.size() * map.layers.front().size());
    EXPECT_EQ(count_heads(map, "global"), std::ceil(std::stod(rho) * heads));
    EXPECT_EQ(map.videos, 4);
    EXPECT_TRUE(map.model.starts_with("sha256:"));
  }
  EXPECT_EQ(run("oasis-train --config {}/run.yaml --set rho=0.5 --set output={}/refused"), 2);
  EXPECT_NE(said().find("head_map: start"), std::string::npos) << said();
}

TEST_F(ProjectorPrograms, AStudentKeepsEverythingButTheDecoder) {
  ASSERT_EQ(run("oasis-train --config {}/run.yaml --ridge 2"), 0) << said();
  ASSERT_EQ(run("oasis-convert student --model {}/model --widths 8,8,8,8 {}/student"), 0) << said();
  EXPECT_TRUE(model::projector_is_fit(folder_ / "student"));
  EXPECT_EQ(run("oasis-train --config {}/run.yaml --set start={}/student --set train.parts=decoder "
                "--set loss.latent=off --set projector_init=keep --set "
                "'distil={ teacher: {}/model, share: 0.5 }' --set output={}/taught"),
            0)
      << said();
  const auto model = model::OasisModel::load(folder_ / "taught/model", {});
  EXPECT_EQ(model->about().decoder->kind(), "light_conditional");
}

}  // namespace
}  // namespace oasis::train

#endif
