#include "jobs/model_choice/model_choice.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>

#include "../catalogue/http_server.h"
#include "../infer/noise_video.h"
#include "../model/pth_writer.h"
#include "catalogue/catalogue.h"
#include "catalogue/install.h"
#include "checkpoint/safetensors.h"
#include "core/clock.h"
#include "core/files/file_hash.h"
#include "model/realesrgan/convert.h"
#include "oasis/core/error.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/paths.h"

namespace oasis::jobs {
namespace {

namespace fs = std::filesystem;

/// A small Real-ESRGAN network in ncnn format.
const fs::path kSmallNetwork = test::source_dir() + "/tests/model/realesrgan/small_rrdb.param";

/// Isolates the tests from the user's settings and installed models, and from the internet.
class ChooseModel : public test::FolderTest {
 protected:
  ChooseModel() {
    unsetenv("OASIS_DOWNLOADS_DIR");
    setenv("OASIS_MODELS_DIR", (folder_ / "models").c_str(), 1);
    setenv("XDG_CONFIG_HOME", (folder_ / "config").c_str(), 1);
    setenv("XDG_CACHE_HOME", (folder_ / "cache").c_str(), 1);
    catalogue::allow_downloads(false);
    catalogue::set_default_model("auto");
  }
  ~ChooseModel() override {
    catalogue::allow_downloads(true);
    for (const char* name : {"OASIS_MODELS_DIR", "XDG_CONFIG_HOME", "XDG_CACHE_HOME"}) {
      unsetenv(name);
    }
  }

  /// Installs a miniature network under the name of a published one.
  void install(const std::string& name) const {
    fs::create_directories(folder_ / "models");
    realesrgan::convert_realesrgan(kSmallNetwork, folder_ / "models" / name, {});
    std::ofstream(folder_ / "models" / name / "SHA256SUMS");
  }

  /// Writes a user catalogue in which realesrgan-x4plus is `file`, downloaded from the URL
  /// `address`.
  void publish(const fs::path& file, const std::string& address) const {
    fs::create_directories(folder_ / "config/oasis");
    std::ofstream(folder_ / "config/oasis/catalogue.yaml")
        << "models:\n  realesrgan-x4plus:\n    summary: small\n    author: nobody\n"
        << "    licence: none\n    convert: realesrgan\n    files:\n      - {name: net.pth, size: "
        << fs::file_size(file) << ", sha256: " << file_hash(file).substr(7) << ", from: \""
        << address << "\"}\n";
  }

  /// Writes a miniature checkpoint in the official format, as a user might have downloaded it.
  fs::path write_official() const {
    fs::create_directories(folder_ / "cache/oasis/downloads");
    realesrgan::convert_realesrgan(kSmallNetwork, folder_ / "small", {});
    checkpoint::StateDict weights;
    for (const auto& [name, tensor] :
         checkpoint::load_safetensors(folder_ / "small/network.safetensors")) {
      weights[name] = tensor.to(at::kFloat);
    }
    const fs::path file = folder_ / "cache/oasis/downloads/net.pth";
    model::testing::write_pth(file, weights, {"params_ema"});
    return file;
  }

  static ModelChoice choose_model(const media::Frame& first, std::int64_t frames,
                                  const model::LoadOptions& loading,
                                  std::optional<double> within = {}) {
    FileOptions options;
    options.within = within;
    return select_model(options,
                        {loading, {first.width, first.height}, {}, frames, [&] { return first; }});
  }

  static std::string name_for(const media::Frame& first, std::int64_t frames) {
    return choose_model(first, frames, {}).name;
  }
};

media::Frame grey_frame() {
  media::Frame frame;
  frame.resize(40, 36);
  std::fill(frame.rgb.begin(), frame.rgb.end(), 0.5F);
  return frame;
}

TEST_F(ChooseModel, TheSharpestIfItsTimeIsShort) {
  install("realesrgan-x4plus");
  EXPECT_EQ(name_for(grey_frame(), 5), "realesrgan-x4plus");
  EXPECT_EQ(name_for(grey_frame(), 0), "oasis-small-v3") << "the fast one cannot be had";
  install("realesr-general-x4v3");
  EXPECT_EQ(name_for(grey_frame(), 1'000'000'000), "realesr-general-x4v3");
  EXPECT_EQ(choose_model(grey_frame(), 1'000'000'000, {}, 1e12).name, "realesrgan-x4plus")
      << "where somebody has the time";
  EXPECT_EQ(choose_model(grey_frame(), 5, {}, 1e-9).name, "realesr-general-x4v3");
  EXPECT_EQ(name_for(grey_frame(), 0), "realesr-general-x4v3") << "nobody knows how long it takes";
  EXPECT_EQ(name_for(infer::noise_video(1, 40, 36)[0], 0), "oasis-small-v3+realesr-general-x4v3")
      << "for noise";
}

TEST_F(ChooseModel, WhatTheUserHasSettled) {
  install("realesrgan-x4plus");
  catalogue::set_default_model("oasis-tiny");
  EXPECT_EQ(name_for(grey_frame(), 5), "oasis-tiny");
}

TEST_F(ChooseModel, AFolderThatTheUserHasSettledWhileItIsThere) {
  install("realesrgan-x4plus");
  const fs::path mine = folder_ / "run/model";
  fs::create_directories(mine.parent_path());
  fs::copy(folder_ / "models/realesrgan-x4plus", mine);
  catalogue::set_default_model(mine);
  EXPECT_EQ(name_for(grey_frame(), 5), mine);
  fs::remove_all(mine);
  ::testing::internal::CaptureStderr();
  EXPECT_EQ(name_for(grey_frame(), 5), "oasis-small-v3");
  const std::string said = ::testing::internal::GetCapturedStderr();
  EXPECT_EQ(std::count(said.begin(), said.end(), '\n'), 1) << said;
  EXPECT_NE(said.find(mine.string()), std::string::npos) << said;
}

TEST_F(ChooseModel, TheResultOfStage2OnAGpuUnlessAnotherIsSettled) {
  write_file("runs/stage2/model/model.yaml");
  const fs::path before = fs::current_path();
  fs::current_path(folder_);
  const model::LoadOptions gpu{c10::Device("cuda:0")};
  EXPECT_EQ(choose_model(grey_frame(), 5, gpu).name, folder_ / "runs/stage2/model");
  const ModelChoice on_cpu = choose_model(grey_frame(), 5, {});
  EXPECT_EQ(on_cpu.name, "oasis-small-v3");
  EXPECT_NE(on_cpu.other.find("--model runs/stage2/model"), std::string::npos);
  catalogue::set_default_model("oasis-tiny");
  EXPECT_EQ(choose_model(grey_frame(), 5, gpu).name, "oasis-tiny");
  fs::current_path(before);
}

TEST_F(ChooseModel, OnAGpuTheNewestStage2OfAnyRecipeButFirstThePapers) {
  const fs::path before = fs::current_path();
  fs::current_path(folder_);
  const auto chosen = [] { return choose_model(grey_frame(), 5, {c10::Device("cuda:0")}); };
  write_file("runs/stage2-lsgquant/model/model.yaml");
  EXPECT_EQ(chosen().name, folder_ / "runs/stage2-lsgquant/model");
  const fs::path fast = write_file("runs/fast-stage2/model/model.yaml");
  fs::last_write_time(fast, fs::last_write_time(fast) - std::chrono::hours(1));
  EXPECT_EQ(chosen().name, folder_ / "runs/stage2-lsgquant/model");
  fs::last_write_time(fast, fs::last_write_time(fast) + std::chrono::hours(2));
  EXPECT_EQ(chosen().name, folder_ / "runs/fast-stage2/model");
  write_file("runs/stage2/model/model.yaml");
  EXPECT_EQ(chosen().name, folder_ / "runs/stage2/model");
  EXPECT_NE(chosen().other.find("runs/fast-stage2/model"), std::string::npos);
  fs::current_path(before);
}

TEST_F(ChooseModel, TheShippedOneIfNoOtherCanBeHad) {
  EXPECT_EQ(name_for(grey_frame(), 5), "oasis-small-v3");
}

TEST_F(ChooseModel, OfflineAMissingModelIsNoWarning) {
  make_clip("in.png", "-f lavfi -i testsrc2=size=16x16 -frames:v 1");
  ASSERT_EQ(shell(test::forked("oasis-infer --offline in.png out.png --model auto")), 0) << said();
  EXPECT_NE(said().find("(the bundled model)"), std::string::npos) << said();
  EXPECT_NE(said().find("oasis-models get realesr"), std::string::npos) << said();
  EXPECT_EQ(said().find("warning"), std::string::npos) << said();
}

TEST_F(ChooseModel, TheBareCommandRunsOasisAndMakesNoRequest) {
  catalogue::set_default_model("");
  make_clip("in.mkv", "-f lavfi -i testsrc2=size=16x16 -frames:v 2 -c:v ffv1");
  make_clip("in.png", "-i in.mkv -frames:v 1");
  const catalogue::HttpServer proxy(
      [](const auto&) { return catalogue::Reply{"HTTP/1.1 403 No\r\n\r\n"}; });
  const auto runs = [&](const std::string& arguments, const std::string& model) {
    const std::string command = test::forked("oasis-infer --overwrite " + arguments);
    EXPECT_EQ(shell("https_proxy=" + proxy.address() + " " + command), 0);
    EXPECT_NE(said().find("model: " + model), std::string::npos) << arguments << "\n" << said();
  };
  runs("in.mkv out.mkv --scale 2", "oasis-small-v3 (the bundled model); --model auto");
  EXPECT_TRUE(proxy.requests().empty());
  runs("in.png out.png --model auto", "oasis-small-v3");
  EXPECT_FALSE(proxy.requests().empty());

  install("realesrgan-x4plus");
  runs("in.png out.png", "oasis-small-v3");
  runs("in.mkv out.mkv --within 100h", "realesrgan-x4plus");
  catalogue::set_default_model("oasis-tiny");
  runs("in.png out.png --within 100h", "oasis-tiny");
  runs("in.png out.png --model auto --within 100h", "realesrgan-x4plus");
  ASSERT_EQ(shell(test::forked("oasis-models default auto")), 0);
  runs("in.png out.png", "realesrgan-x4plus");
  ASSERT_EQ(shell(test::forked("oasis-models default none")), 0);
  EXPECT_EQ(catalogue::default_model(), "");
}

TEST_F(ChooseModel, AModelNamedAutoWins) {
  EXPECT_TRUE(std::holds_alternative<AutomaticModel>(parse_model_request("auto")));
  realesrgan::convert_realesrgan(kSmallNetwork, "auto", {});
  EXPECT_EQ(name_or(parse_model_request("auto"), ""), "auto");
  fs::remove_all("auto");
}

TEST_F(ChooseModel, TheFastOneIfOnlyThatIsHere) {
  install("realesr-animevideov3");
  EXPECT_EQ(name_for(grey_frame(), 5), "oasis-small-v3") << "a model for animation is no default";
  install("realesr-general-x4v3");
  EXPECT_EQ(name_for(grey_frame(), 5), "realesr-general-x4v3");
}

TEST_F(ChooseModel, TakesAFileThatWasPutThereByHand) {
  publish(write_official(), "https://localhost/net.pth");
  EXPECT_EQ(name_for(grey_frame(), 5), "realesrgan-x4plus");
}

TEST_F(ChooseModel, WaitsForNobodyWhoDoesNotAnswer) {
  const fs::path file = write_official();
  const catalogue::SilentPort port;
  publish(file, port.address());
  fs::remove(file);
  catalogue::allow_downloads(true);
  ::testing::internal::CaptureStderr();
  EXPECT_EQ(name_for(grey_frame(), 5), "oasis-small-v3");
  const std::string said = ::testing::internal::GetCapturedStderr();
  EXPECT_NE(said.find(" within 3 s"), std::string::npos) << said;
  EXPECT_NE(said.find("put net.pth into " + file.parent_path().string()), std::string::npos)
      << said;
}

TEST(NoiseLevel, IsTheDeviationOfWhiteNoise) {
  media::Frame frame = grey_frame();
  EXPECT_NEAR(noise_level(frame), 0, 1e-9);
  frame.resize(200, 200);
  const auto noise = at::randn({200, 200}) * (10 / 255.0) + 0.5;
  for (int channel = 0; channel < 3; ++channel) {
    std::copy_n(noise.data_ptr<float>(), noise.numel(), frame.plane(channel));
  }
  EXPECT_NEAR(noise_level(frame), 10, 1);
}

TEST(OpenModels, RefusesThemInTheWrongOrder) {
  EXPECT_THROW(infer::open_models(infer::find_models("bicubic+oasis-tiny"), {}), Error);
  EXPECT_EQ(infer::open_models(infer::find_models("oasis-tiny+bicubic"), {}).size(), 2U);
}

}  // namespace
}  // namespace oasis::jobs
