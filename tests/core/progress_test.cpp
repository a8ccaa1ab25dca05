#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdio>
#include <string>

#include "core/progress.h"
#include "core/work_stage.h"
#include "core/work_step.h"

namespace oasis {
namespace {

std::string final_progress_line(ProgressFormat chosen, const char* task, const char* unit) {
  Progress::silence(false);
  Progress::set_format(chosen);
  ::testing::internal::CaptureStderr();
  Progress(task, unit, 1, 1).finish();
  Progress::set_format(ProgressFormat::text);
  return ::testing::internal::GetCapturedStderr();
}

TEST(Progress, JsonNamesTheTaskAndUnit) {
  const std::string line = final_progress_line(ProgressFormat::json, "upscaling", "frames");
  EXPECT_TRUE(line.starts_with(R"({"progress":"upscaling","unit":"frames",)")) << line;
}

TEST(Progress, NeverPassesItsTotal) {
  Progress::silence(false);
  for (const auto format : {ProgressFormat::json, ProgressFormat::text}) {
    Progress::set_format(format);
    testing::internal::CaptureStderr();
    Progress progress("upscaling", "frames", 15);
    progress.update(20);
    progress.finish();
    const std::string line = testing::internal::GetCapturedStderr();
    const char* expected =
        format == ProgressFormat::json ? R"("done":20.0,"total":20,)" : "upscaling: 20 frames,";
    EXPECT_NE(line.find(expected), std::string::npos) << line;
  }
}

TEST(Progress, NamesTheStageOnlyBeforeTheFirstUnit) {
  Progress::silence(false);
  WorkStage stage("DiT block", 30);
  stage.next(12);
  for (const int done : {0, 1}) {
    testing::internal::CaptureStderr();
    Progress progress("upscaling", "frames", 17);
    progress.update(done);
    progress.finish();
    const std::string line = testing::internal::GetCapturedStderr();
    EXPECT_EQ(line.ends_with(", DiT block 12/30\n"), done == 0) << line;
  }
}

TEST(Progress, NeverGoesBackwards) {
  int ends[2];
  ASSERT_EQ(pipe(ends), 0);
  const int saved = dup(STDERR_FILENO);
  dup2(ends[1], STDERR_FILENO);
  const auto next_line = [&ends] {
    std::string line;
    for (char letter = 0; read(ends[0], &letter, 1) == 1 && letter != '\n';) line += letter;
    return line;
  };
  Progress::silence(false);
  std::string first, second;
  {
    Progress progress("upscaling", "frames", 10);
    work_step();
    progress.update(1);
    // The progress estimate counts five more frames.
    for (int step = 0; step < 5; ++step) work_step();
    first = next_line();
    progress.update(2);
    second = next_line();
  }
  dup2(saved, STDERR_FILENO);
  for (const int descriptor : {saved, ends[0], ends[1]}) close(descriptor);
  EXPECT_TRUE(first.starts_with("upscaling: 6/10")) << first;
  EXPECT_TRUE(second.starts_with("upscaling: 6/10")) << second;
}

}  // namespace
}  // namespace oasis
