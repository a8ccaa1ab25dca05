#include <gtest/gtest.h>
#include <sys/wait.h>

#include <cmath>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "../flashvsr/published_folder.h"
#include "media/image/image_io.h"
#include "model/flashvsr/flashvsr.h"
#include "model/flashvsr/initialise.h"
#include "noise_video.h"
#include "oasis/media/video_reader.h"
#include "support/file_steps.h"
#include "support/paths.h"
#include "support/waiting.h"

namespace oasis::infer {
namespace {

class FlashVsrRun : public ::testing::Test {
 protected:
  static void SetUpTestSuite() { published_ = new flashvsr::testing::PublishedFolder; }
  static void TearDownTestSuite() { delete published_; }

  static int shell(const std::string& command) {
    const int status = std::system(("(" + command + ") >/dev/null 2>&1").c_str());
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  }

  static int run(const std::string& arguments) {
    return shell(test::bin_dir() + "/oasis-infer " + arguments);
  }

  /// A new folder with a video as images.
  static std::string images(const std::string& name, const std::vector<media::Frame>& video) {
    const auto folder = published_->path() / name;
    std::filesystem::create_directory(folder);
    for (std::size_t i = 0; i < video.size(); ++i) {
      media::write_png(folder / (std::to_string(10000 + i) + ".png"), video[i]);
    }
    return folder.string();
  }

  static std::string contents(const std::string& file) {
    std::ifstream stream(file, std::ios::binary);
    return {std::istreambuf_iterator<char>(stream), {}};
  }

  static flashvsr::testing::PublishedFolder* published_;
};

flashvsr::testing::PublishedFolder* FlashVsrRun::published_ = nullptr;

/// Dark frames, then bright ones.
std::vector<media::Frame> video_with_cut(std::size_t dark, std::size_t bright) {
  auto video = noise_video(static_cast<int>(dark + bright), 32, 24);
  for (std::size_t i = 0; i < video.size(); ++i) {
    for (float& value : video[i].rgb) value = (i < dark ? 0.1F : 0.8F) + 0.1F * value;
  }
  return video;
}

TEST_F(FlashVsrRun, BeginsAnewAtACut) {
  const auto model = flashvsr::FlashVsr::load(published_->converted("plus-turbo"), {});
  const auto video = video_with_cut(6, 15);
  UpscaleReport report;
  const auto whole = upscale_video(*model, video, {}, &report);
  EXPECT_EQ(report.scene_cuts, 1);
  ASSERT_EQ(whole.size(), video.size());
  const auto second = upscale_video(*model, {video.begin() + 6, video.end()}, {});
  for (std::size_t i = 0; i < second.size(); ++i) EXPECT_EQ(second[i].rgb, whole[6 + i].rgb) << i;
}

TEST_F(FlashVsrRun, GoesOnWithTheFramesOfTheWholeRun) {
  const auto model = flashvsr::FlashVsr::load(published_->converted("v1.1"), {});
  const auto video = video_with_cut(5, 24);
  const auto whole = upscale_video(*model, video, {});
  for (const std::int64_t done : {3, 5, 27}) {
    UpscaleSettings going_on;
    going_on.skip = done;
    const auto rest = upscale_video(*model, video, {}, nullptr, going_on);
    ASSERT_EQ(rest.size(), video.size() - static_cast<std::size_t>(done));
    for (std::size_t i = 0; i < rest.size(); ++i) {
      EXPECT_EQ(rest[i].rgb, whole[static_cast<std::size_t>(done) + i].rgb) << i;
    }
  }
}

TEST_F(FlashVsrRun, WorksThroughTheProgram) {
  const auto model = " --model " + published_->converted("plus-turbo").string();
  const auto in = images("in", noise_video(14, 30, 18));
  const auto out = (published_->path() / "out.mkv").string();
  ASSERT_EQ(run(in + " " + out + model), 0);
  const auto reader = media::VideoReader::open(out);
  EXPECT_EQ(reader->info().width, 120);
  EXPECT_EQ(reader->info().height, 72);
  int frames = 0;
  for (media::Frame frame; reader->next(frame);) ++frames;
  EXPECT_EQ(frames, 14);

  EXPECT_EQ(run(in + " " + out + ".2.mkv --color-fix adain --repeat-frames 2" + model), 0);
  EXPECT_EQ(run(in + " " + out + ".3.mkv --model bicubic --repeat-frames 2"), 2);
}

TEST_F(FlashVsrRun, KilledAndGoneOnWithItGivesTheSameFile) {
  const auto out = (published_->path() / "killed.mkv").string(), whole = out + ".whole.mkv";
  const auto command = test::bin_dir() + "/oasis-infer " + images("long", video_with_cut(20, 60)) +
                       " --codec ffv1 --resume --part-frames 8 --threads 1 --precision fp32"
                       " --model " +
                       published_->converted("v1.1").string() + " ";
  ASSERT_EQ(shell(command + whole), 0);
  // Killed in the middle of the second scene.
  const pid_t child = test::start_stepping("exec " + command + out + " --quiet");
  ASSERT_TRUE(test::step_until_exists(child, out + ".part.d/000005.packets"));
  ASSERT_EQ(test::exit_status_after(SIGKILL, child), -SIGKILL);
  ASSERT_FALSE(std::filesystem::exists(out));
  ASSERT_EQ(shell(command + out + " --json " + out + ".json"), 0);
  const auto report = nlohmann::json::parse(contents(out + ".json"));
  EXPECT_GE(report.at("frames_done_before"), 40);
  EXPECT_TRUE(contents(out) == contents(whole));
}

TEST_F(FlashVsrRun, TakesTheMemoryOfTwoSecondsForAnyLength) {
  const auto peak = [&](const std::string& name, int frames) {
    const auto out = (published_->path() / name).string();
    EXPECT_EQ(run(images(name + "-in", noise_video(frames, 16, 16)) + " " + out +
                  ".mkv --codec ffv1 --threads 1 --model " +
                  published_->converted("plus-turbo").string() + " --json " + out + ".json"),
              0);
    return nlohmann::json::parse(contents(out + ".json")).at("peak_memory_bytes").get<double>();
  };
  EXPECT_LT(peak("long-video", 200), 1.05 * peak("two-seconds", 50));
}

/// Attention within blocks of 128 pixels, so that a tile's edge is not felt beyond the next block.
std::filesystem::path short_sighted(const flashvsr::testing::PublishedFolder& published) {
  auto settings = flashvsr::read_settings(published.converted("plus-base"));
  settings.stream.layers.assign(settings.stream.layers.size(), {1, 3});
  settings.stream.topk_ratio = 100;
  const auto folder = published.path() / "short-sighted";
  flashvsr::initialise_folder(folder, settings, 0);
  return folder;
}

TEST_F(FlashVsrRun, TilesAgreeWithWholeFramesAwayFromTheirEdges) {
  const auto model = flashvsr::FlashVsr::load(short_sighted(*published_), {});
  const auto video = noise_video(18, 128, 20);
  SceneSettings scene;
  scene.color_fix = "none";
  const auto whole = upscale_video(*model, video, scene);
  scene.tiles.tile = {96, 32};
  UpscaleReport report;
  const auto tiled = upscale_video(*model, video, scene, &report);
  EXPECT_EQ(report.tiles, 2);
  double seam = 0, contrast = 0;
  for (std::size_t i = 0; i < video.size(); ++i) {
    for (int x = 0; x < 512; ++x) {
      const auto at = static_cast<std::size_t>(40 * 512 + x);
      const double difference = std::abs(tiled[i].rgb[at] - whole[i].rgb[at]);
      if (x < 96 || x >= 416) {
        ASSERT_LT(difference, 1e-3) << "frame " << i << ", column " << x;
      }
      seam += difference;
      contrast += std::abs(whole[i].rgb[at] - whole[i].rgb[at - 1]);
    }
  }
  EXPECT_GT(seam, 0);
  EXPECT_LT(seam, contrast);
}

}  // namespace
}  // namespace oasis::infer
