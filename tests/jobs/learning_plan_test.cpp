#include "jobs/learning_plan.h"

#include <gtest/gtest.h>

#include "oasis/core/error.h"

namespace oasis::jobs {
namespace {

constexpr double kHour = 3600;

/// Returns the timings for a video that the student upscales in 9 hours.
LearningSpeeds long_video() { return {1, 0.5, 9 * kHour, 450 * kHour}; }

double before_video(const LearningPlan& plan, const LearningSpeeds& speeds) {
  return duration_of(plan, speeds) - speeds.video;
}

TEST(LearningPlan, WithoutALimitLearningTakesMinutes) {
  const LearningPlan plan = plan_learning(long_video(), {});
  EXPECT_FALSE(plan.teacher_itself);
  EXPECT_LT(before_video(plan, long_video()), 0.5 * kHour);
}

TEST(LearningPlan, TheStudentLearnsAsLongAsFits) {
  const LearningPlan hour = plan_learning(long_video(), 10 * kHour);
  const LearningPlan minutes = plan_learning(long_video(), 9.1 * kHour);
  EXPECT_GT(hour.steps, 5000);
  EXPECT_LE(before_video(hour, long_video()), kHour);
  EXPECT_LE(before_video(minutes, long_video()), 0.1 * kHour);
  EXPECT_GT(before_video(minutes, long_video()), 0.09 * kHour);
  EXPECT_LT(minutes.patches, hour.patches);
}

TEST(LearningPlan, TheTeacherWorksWhereItFits) {
  EXPECT_TRUE(plan_learning(long_video(), 451 * kHour).teacher_itself);
  EXPECT_TRUE(plan_learning({1, 0.5, 1, 30}, {}).teacher_itself) << "learning takes longer";
  EXPECT_FALSE(plan_learning({0.01, 0.01, 1, 30}, 20).teacher_itself);
}

TEST(LearningPlan, TimeThatIsTakenIsNotPlannedWith) {
  const LearningPlan plan = plan_learning(long_video(), 10 * kHour, 0.75 * kHour);
  EXPECT_LE(before_video(plan, long_video()), 0.25 * kHour);
  EXPECT_THROW(plan_learning(long_video(), 10 * kHour, kHour), Error);
}

TEST(LearningPlan, TooShortATimeIsToldBefore) {
  try {
    plan_learning(long_video(), 9 * kHour + 10);
    ADD_FAILURE();
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ExitCode::usage);
    EXPECT_NE(std::string(error.what()).find("takes 9:00:00"), std::string::npos) << error.what();
  }
}

}  // namespace
}  // namespace oasis::jobs
