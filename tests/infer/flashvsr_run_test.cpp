#include <gtest/gtest.h>

#include <cmath>
#include <csignal>
#include <filesystem>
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
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/waiting.h"

namespace oasis::infer {
namespace {

class FlashVsrRun : public test::FolderTest {
 protected:
  static void SetUpTestSuite() { published_ = new flashvsr::testing::PublishedFolder; }
  static void TearDownTestSuite() { delete published_; }

  int run(const std::string& arguments) const {
    return shell(test::forked("oasis-infer ") + arguments);
  }

  /// Writes a video as images to the folder "in".
  void write_input(const std::vector<media::Frame>& video) const {
    std::filesystem::create_directory(folder_ / "in");
    for (std::size_t i = 0; i < video.size(); ++i) {
      media::write_png(folder_ / "in" / (std::to_string(10000 + i) + ".png"), video[i]);
    }
  }

  static inline flashvsr::testing::PublishedFolder* published_ = nullptr;
};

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
  write_input(noise_video(14, 30, 18));
  ASSERT_EQ(run("in out.mkv --threads 1" + model), 0) << said();
  const auto reader = media::VideoReader::open(folder_ / "out.mkv");
  EXPECT_EQ(reader->info().width, 120);
  EXPECT_EQ(reader->info().height, 72);
  int frames = 0;
  for (media::Frame frame; reader->next(frame);) ++frames;
  EXPECT_EQ(frames, 14);

  EXPECT_EQ(run("in 2.mkv --threads 1 --color-fix adain --repeat-frames 2" + model), 0);
  EXPECT_EQ(run("in 3.mkv --model bicubic --repeat-frames 2"), 2);
}

TEST_F(FlashVsrRun, KilledAndGoneOnWithItGivesTheSameFile) {
  write_input(video_with_cut(8, 40));
  const auto job = "--codec ffv1 --resume --part-frames 8 --threads 1 --precision fp32 --model " +
                   published_->converted("v1.1").string() + " in ";
  ASSERT_EQ(run(job + "whole.mkv"), 0) << said();
  // Killed in the middle of the second scene.
  const pid_t child = test::start_stepping("exec oasis-infer " + job + "out.mkv --quiet", folder_);
  ASSERT_TRUE(test::step_until_exists(child, folder_ / "out.mkv.part.d/000003.packets"));
  ASSERT_EQ(test::exit_status_after(SIGKILL, child), -SIGKILL);
  ASSERT_FALSE(std::filesystem::exists(folder_ / "out.mkv"));
  ASSERT_EQ(run(job + "out.mkv --json report.json"), 0) << said();
  EXPECT_GE(nlohmann::json::parse(read_file("report.json")).at("frames_done_before"), 24);
  EXPECT_TRUE(read_file("out.mkv") == read_file("whole.mkv"));
}

TEST_F(FlashVsrRun, TakesTheMemoryOfTwoSecondsForAnyLength) {
  const auto peak = [&](int frames) {
    write_input(noise_video(frames, 16, 16));
    EXPECT_EQ(shell("oasis-infer in out.mkv --overwrite --codec ffv1 --threads 1 --json r.json "
                    "--model " +
                    published_->converted("plus-turbo").string()),
              0);
    return nlohmann::json::parse(read_file("r.json")).at("peak_memory_bytes").get<double>();
  };
  const double two_seconds = peak(50);
  EXPECT_LT(peak(200), 1.05 * two_seconds);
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
