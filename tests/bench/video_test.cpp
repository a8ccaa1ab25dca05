#ifdef OASIS_WITH_MEDIA
#include "bench/media/video.h"

#include <ATen/Parallel.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "bench/media/part_timer.h"
#include "support/paths.h"
#include "support/programs.h"

namespace oasis::bench {
namespace {

void work_for(double seconds) {
  for (const double end = thread_seconds() + seconds; thread_seconds() < end;) continue;
}

TEST(PartTimer, ScopesWithinHaveTheirOwnPart) {
  std::atomic<double> outer = 0, inner = 0;
  const int threads = at::get_num_threads();
  at::set_num_threads(1);  // Idle worker threads would also use CPU time while they wait.
  {
    const PartTimer whole(outer);
    work_for(0.02);
    const PartTimer part(inner);
    work_for(0.06);
  }
  at::set_num_threads(threads);
  EXPECT_NEAR(outer, 0.02, 0.01);
  EXPECT_NEAR(inner, 0.06, 0.01);
}

/// Runs `oasis-bench video`, and returns its exit status and output.
std::pair<int, std::string> run_video(const std::string& arguments) {
  const auto [status, output] = test::run_shell("oasis-bench video " + arguments);
  return {status, output};
}

const std::string kSample = test::source_dir() + "/samples/sample.mp4";

TEST(Film, PartsAddUpToTheWhole) {
  const auto [status, text] =
      run_video(kSample + " --quiet --frames 2:8 --offline --threads 2 --json");
  ASSERT_EQ(status, 0) << text;
  const Json report = Json::parse(text);
  EXPECT_EQ(report.at("frames"), 6);
  EXPECT_EQ(report.at("output_size"), (Json{1280, 960}));
  const double all = report.at("processor_seconds");
  double known = 0;
  for (const Json& part : report.at("parts")) {
    EXPECT_GE(part.at("processor_seconds"), 0) << part;
    if (part.at("name") != "other") known += part.at("processor_seconds").get<double>();
  }
  EXPECT_NEAR(known, all, 0.1 * all) << text;
  EXPECT_GT(report.at("wall_seconds").get<double>() * report.at("cores").get<int>(), 0.95 * all);
  EXPECT_GT(report.at("parts")[1].at("percent"), report.at("parts")[0].at("percent"));
  const auto share = [&](std::size_t part) {
    return report.at("parts")[part].at("percent").get<double>();
  };
  EXPECT_NEAR(report.at("overhead_percent").get<double>(), 100 - share(0) - share(1) - share(4),
              0.3);
  // The writer's thread does nothing but call the encoder.
  EXPECT_EQ(report.at("busiest_thread_ms_per_frame"), report.at("model_thread_ms_per_frame"));
  EXPECT_GT(report.at("reader_thread_ms_per_frame"), 0);
  EXPECT_LT(report.at("writer_thread_ms_per_frame").get<double>(),
            0.1 * report.at("model_thread_ms_per_frame").get<double>());
}

TEST(Film, SaysWhatIsWrong) {
  const auto [no_file, why] = run_video("nowhere.mp4 --model bicubic");
  EXPECT_EQ(no_file, 3) << why;
  EXPECT_THAT(why, testing::HasSubstr("nowhere.mp4"));
  const auto [no_frames, range] = run_video(kSample + " --model bicubic --frames 90:");
  EXPECT_EQ(no_frames, 3) << range;
  const auto [no_model, name] = run_video(kSample + " --model nothing --offline");
  EXPECT_NE(no_model, 0);
  EXPECT_THAT(name, testing::HasSubstr("nothing"));
}

}  // namespace
}  // namespace oasis::bench
#endif
