#include "jobs/plan/encoder_threads.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "../media/media_fixture.h"
#include "core/threads.h"
#include "jobs/upscale_file.h"
#include "oasis/core/error.h"
#include "support/files.h"

namespace oasis::jobs {
namespace {

class EncoderThreads : public media::MediaTest {
 protected:
  void SetUp() override {
    MediaTest::SetUp();
    make("in.mkv", "-f lavfi -i testsrc2=size=48x64 -frames:v 6 -pix_fmt yuv420p -c:v ffv1");
  }

  void upscale(const std::string& output, std::optional<int> threads, VideoShard share = {}) const {
    FileOptions options;
    options.input = at("in.mkv");
    options.output = at(output);
    options.model = "bicubic";
    options.device = "cpu";
    options.threads = 1;
    options.writing.encoder_options = "preset=ultrafast";
    options.encoder_threads = threads;
    options.video_shard = share;
    options.resume = !share.is_whole();
    upscale_file(options);
  }

  std::string bytes_of(const std::string& name) const { return test::read_file(at(name)); }

  /// x264 writes its settings into the stream.
  bool encoded_with(const std::string& name, int threads) const {
    return bytes_of(name).find(" threads=" + std::to_string(threads) + " ") != std::string::npos;
  }
};

TEST_F(EncoderThreads, ReachTheEncoder) {
  upscale("default.mkv", std::nullopt);
  EXPECT_TRUE(encoded_with("default.mkv", 4));
  upscale("three.mkv", 3);
  EXPECT_TRUE(encoded_with("three.mkv", 3));
}

TEST_F(EncoderThreads, ASplitJobKeepsThoseOfItsPlan) {
  upscale("out.mkv", 5, {.plan = 2});
  EXPECT_THAT([&] { upscale("out.mkv", 3, {.part = 1}); },
              testing::ThrowsMessage<Error>(testing::HasSubstr("encoder threads (5, now 3)")));
  upscale("out.mkv", std::nullopt, {.part = 1});
  upscale("out.mkv", kAutoEncoderThreads, {.part = 2});
  upscale("out.mkv", std::nullopt, {.join = true});
  EXPECT_TRUE(encoded_with("out.mkv", 5));
  EXPECT_FALSE(encoded_with("out.mkv", 4));
}

TEST_F(EncoderThreads, AJournalWithoutThemMeansFour) {
  upscale("out.mkv", 5, {.plan = 1});
  const std::string path = "out.mkv.part.d/journal.json";
  auto journal = nlohmann::json::parse(bytes_of(path));
  ASSERT_EQ(journal.at("work").erase("number of encoder threads"), 1U);
  std::ofstream(at(path)) << journal;
  upscale("out.mkv", kAutoEncoderThreads, {.part = 1});
  upscale("out.mkv", std::nullopt, {.join = true});
  EXPECT_TRUE(encoded_with("out.mkv", 4));
}

TEST(EncoderThreadsOption, IsANumberOrAuto) {
  EXPECT_EQ(parse_encoder_threads("auto"), kAutoEncoderThreads);
  EXPECT_EQ(parse_encoder_threads("64"), 64);
  for (const char* text : {"", "0", "-1", "65", "4x", "2.5", "99999999999999999999"}) {
    EXPECT_THROW(parse_encoder_threads(text), Error) << text;
  }
  const int cpus = std::min(cpu_count(), kMostAutoEncoderThreads);
  EXPECT_EQ(resolve_encoder_threads(std::nullopt, 0, c10::kCPU), 4);
  EXPECT_EQ(resolve_encoder_threads(std::nullopt, 0, c10::kCUDA), cpus);
  EXPECT_EQ(resolve_encoder_threads(kAutoEncoderThreads, 0, c10::kCPU), cpus);
  EXPECT_EQ(resolve_encoder_threads(std::nullopt, 7, c10::kCUDA), 7);
}

TEST(EncoderBottleneck, IsReportedOnceAndOnlyIfItLasts) {
  const auto reports = [](double busy, double stall) {
    EncoderLoad load;
    int count = 0;
    double now = 0;
    for (int frame = 0; frame < 200; ++frame) {
      const double seconds = frame == 0 ? stall : busy;
      count += load.saturated_by(now, now + seconds) ? 1 : 0;
      now += std::max(seconds, 0.1);
    }
    return count;
  };
  EXPECT_EQ(reports(0.098, 0), 1);
  EXPECT_EQ(reports(0.05, 0), 0);
  EXPECT_EQ(reports(0.01, 4), 0);
}

TEST(EncoderBottleneck, AdviceNamesOnlyWhatHelps) {
  EXPECT_EQ(
      encoder_bottleneck_advice({.codec = "h264", .threads = 4, .cpus = 16, .nvenc = "h264_nvenc"}),
      "the h264 encoder limits the speed; try --encoder-threads auto (16 instead of 4) or "
      "--codec h264_nvenc");
  EXPECT_EQ(encoder_bottleneck_advice({.codec = "h264", .threads = 4, .cpus = 2}), "");
  EXPECT_THAT(encoder_bottleneck_advice(
                  {.codec = "hevc", .threads = 32, .cpus = 64, .on_gpu = true, .recorded = true}),
              testing::HasSubstr("for the next job, try a faster preset"));
  EXPECT_THAT(
      encoder_bottleneck_advice({.codec = "h264_nvenc", .threads = 4, .cpus = 16, .on_gpu = true}),
      testing::EndsWith("; try --encoder-options preset=p1"));
}

}  // namespace
}  // namespace oasis::jobs
