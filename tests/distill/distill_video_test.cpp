#include "distill/distill_video.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <torch/types.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "../model/tiny_weights.h"
#include "checkpoint/safetensors.h"
#include "core/interrupt.h"
#include "distill/distillation_run.h"
#include "distill/student_scale.h"
#include "distill/teacher.h"
#include "jobs/plan/job_plan.h"
#include "jobs/upscale_file.h"
#include "model/realesrgan/convert.h"
#include "oasis/core/error.h"
#include "oasis/media/video_reader.h"
#include "support/file_steps.h"
#include "support/files.h"
#include "support/paths.h"
#include "support/programs.h"

namespace oasis::distill {
namespace {

namespace fs = std::filesystem;
using ::testing::EndsWith;
using ::testing::HasSubstr;

/// The teacher is bicubic interpolation, and the student a network of random weights.
class DistillVideo : public ::testing::Test {
 protected:
  DistillVideo() {
    // The start model already exists in the child process of a death test.
    if (!fs::exists(like_.start)) {
      realesrgan::convert_realesrgan(
          test::source_dir() + "/tests/model/realesrgan/small_compact.param", like_.start);
    }
    job_.input = test::source_dir() + "/samples/sample.mp4";
    job_.output = folder_ / "large/";
    job_.reading.filter = "scale=32:24";
    job_.range.end_frame = 5;
    job_.precision = "fp32";
  }
  void TearDown() override { fs::remove_all(folder_); }

  std::string learn() { return distill_video(jobs::distillation_job(job_), like_); }

  /// Runs `learn`, and returns what it prints to stderr.
  std::string log_of_learning() {
    ::testing::internal::CaptureStderr();
    learn();
    return ::testing::internal::GetCapturedStderr();
  }

  /// Runs the distillation as the program does, and exits with the program's exit code.
  [[noreturn]] void learn_and_exit() {
    install_interrupt_handlers();
    try {
      learn();
    } catch (const Error& error) {
      std::_Exit(static_cast<int>(error.code()));
    }
    std::_Exit(0);
  }

  /// Runs the distillation in a child process, which gets Ctrl-C when it creates `file`.
  void learn_until(const fs::path& file) {
    const auto hooks = test::FileHooks::interrupt_after(file);
    EXPECT_EXIT(learn_and_exit(),
                ::testing::ExitedWithCode(static_cast<int>(ExitCode::interrupted)), "to resume");
  }

  // The name is fixed so that the child processes of death tests use the same folder.
  const fs::path folder_ = fs::path(::testing::TempDir()) / "oasis-learn-film";
  jobs::FileOptions job_;
  LikeOptions like_{"bicubic", folder_ / "start", LearningPlan{20, 40}};
};

TEST_F(DistillVideo, AStudentNamesNeitherTheVideoNorAPath) {
  like_.teacher = test::source_dir() + "/models/oasis-student";
  const fs::path student = learn();
  EXPECT_THAT(test::read_file(student / "model.yaml"), ::testing::HasSubstr("by oasis-student"));
  for (const auto& file : fs::directory_iterator(student)) {
    const std::string bytes = test::read_file(file.path());
    EXPECT_EQ(bytes.find(folder_.string()), std::string::npos) << file.path();
    EXPECT_EQ(bytes.find("sample.mp4"), std::string::npos) << file.path();
  }
}

TEST_F(DistillVideo, TheStudentComesNearerAndEnlargesTheFilm) {
  jobs::FileOptions video = job_;
  video.model = [this](const jobs::DistillationJob& job) { return distill_video(job, like_); };
  jobs::upscale_file(video);
  const fs::path student = folder_ / "large.student";
  const at::Tensor lq = at::rand({3, 1, 9, 16}).repeat_interleave(4, 2).repeat_interleave(4, 3);
  const auto error = [&](const fs::path& model) {
    const at::Tensor wanted = open_teacher("bicubic", c10::kCPU).enlarge(lq);
    return (open_teacher(model, c10::kCPU).enlarge(lq) - wanted).square().mean().item<double>();
  };
  EXPECT_LT(error(student), 0.5 * error(like_.start));
  EXPECT_FALSE(fs::exists(folder_ / "large.student.part"));
  EXPECT_NE(log_of_learning().find("already distilled on this video"), std::string::npos);
  fs::copy(job_.input, folder_ / "copy");
  job_.input = folder_ / "copy";
  EXPECT_THAT(log_of_learning(), ::testing::HasSubstr("already distilled on this video"));

  job_.output = folder_ / "same/";
  job_.model = student;
  jobs::upscale_file(job_);
  int frames = 0;
  for (const auto& entry : fs::directory_iterator(folder_ / "large")) {
    EXPECT_EQ(test::read_file(entry.path()),
              test::read_file(folder_ / "same" / entry.path().filename()));
    ++frames;
  }
  EXPECT_EQ(frames, 5);
}

TEST_F(DistillVideo, PatchesAndTargetsKeepTheLevelsOfTheVideo) {
  job_.input = folder_ / "dark.mkv";
  job_.reading.filter.clear();
  test::make_clip(job_.input,
                  "-f lavfi -i testsrc2=s=32x24,format=gbrp,lutrgb=val/4:val/4:val/4 "
                  "-frames:v 5 -c:v ffv1");
  const jobs::DistillationJob job = jobs::distillation_job(job_);
  DistillationRun(job, like_, folder_ / "work").make_targets(10);
  const auto patch = checkpoint::load_safetensors(folder_ / "work/kept/samples-000000.safetensors");
  const at::Tensor &lq = patch.at("lq.00000000"), &hq = patch.at("hq.00000000");
  EXPECT_NEAR(lq.max().item<double>(), 255.0 / 4, 5);
  EXPECT_NEAR(hq.mean(at::kDouble).item<double>(), lq.mean(at::kDouble).item<double>(), 2);
}

TEST_F(DistillVideo, AStudentOfOtherTeacherSettingsIsRefused) {
  like_ = {folder_ / "teacher", like_.start, LearningPlan{10, 20}};
  job_.range.end_frame = 20;
  fs::copy(test::source_dir() + "/models/oasis-mini", like_.teacher);
  learn();
  const fs::path yaml = folder_ / "teacher/model.yaml";
  test::write_file(yaml, test::read_file(yaml) + "# a comment\n");
  EXPECT_THAT(log_of_learning(), HasSubstr("already distilled"));
  test::write_file(yaml, test::read_file(yaml) + "overlap: 1\n");
  EXPECT_THAT([&] { learn(); }, ::testing::ThrowsMessage<Error>(HasSubstr("other settings")));
}

TEST_F(DistillVideo, AStoppedOneGoesOn) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const fs::path work = folder_ / "large.student.part";
  learn_until(work / "places/samples-000011.safetensors");
  const auto taught = fs::last_write_time(work / "places/samples-000011.safetensors");
  learn_until(work / "run/log.csv");
  EXPECT_EQ(fs::last_write_time(work / "places/samples-000011.safetensors"), taught);
  const std::string rest = log_of_learning();
  EXPECT_NE(rest.find("resuming from step"), std::string::npos) << rest;
  EXPECT_EQ(rest.find("teacher targets"), std::string::npos) << rest;
}

TEST_F(DistillVideo, OneThatLearnedNothingIsNotUsed) {
  like_.teacher = like_.start;
  like_.plan = LearningPlan{20, 2};
  EXPECT_NE(log_of_learning().find("before training, so the initial weights are used"),
            std::string::npos);
  const at::Tensor lq = at::rand({3, 1, 16, 16});
  const auto image = [&](const fs::path& model) {
    return open_teacher(model, c10::kCPU).enlarge(lq);
  };
  EXPECT_TRUE(at::equal(image(folder_ / "large.student"), image(like_.start)));
}

TEST_F(DistillVideo, ASlowTeacherIsNotWorthItForAShortFilm) {
  like_.plan.reset();
  EXPECT_EQ(learn(), "bicubic");
  EXPECT_FALSE(fs::exists(folder_ / "large.student.part"));
}

TEST_F(DistillVideo, TheStudentHasTheScaleOfItsTeacher) {
  for (const std::int64_t scale : {1, 2}) {
    const std::string name = std::to_string(scale);
    like_.teacher = test::write_tiny_compact(folder_ / (name + ".safetensors"), scale).string();
    like_.plan = LearningPlan{20, 10};
    jobs::FileOptions video = job_;
    video.output = folder_ / (name + ".mkv");
    video.model = [this](const jobs::DistillationJob& job) { return distill_video(job, like_); };
    ::testing::internal::CaptureStderr();
    const jobs::FileReport report = jobs::upscale_file(video);
    EXPECT_THAT(::testing::internal::GetCapturedStderr(),
                ::testing::Not(HasSubstr("the initial weights are used")));
    EXPECT_EQ(report.run.output, (jobs::Size{32 * scale, 24 * scale}));
    EXPECT_EQ(open_clip_teacher(folder_ / (name + ".mkv.student"), c10::kCPU).scale(), scale);
    EXPECT_THROW(open_teacher(like_.teacher, c10::kCPU), Error) << "packed samples are x4";
  }
}

TEST_F(DistillVideo, AStudentOfAnotherScaleStartsFromTheResampledNetwork) {
  const fs::path x2 = folder_ / "x2";
  fs::copy(shipped_student(), x2);
  set_student_scale(x2, 2);
  const at::Tensor lq = at::rand({3, 1, 12, 12}) / 4;
  const auto image = [&](const fs::path& folder) {
    const auto models = infer::open_models({folder}, {});
    return models.back()->upscale(lq.unsqueeze(0))[0];
  };
  EXPECT_TRUE(at::allclose(image(x2), at::avg_pool2d(image(shipped_student()), 2), 0, 1e-3));
}

TEST_F(DistillVideo, PatchesAndTrainingEndAtTheDeadline) {
  // The plan is far too large, as if the time estimates had been far too low.
  like_.plan = LearningPlan{60, 1'000'000};
  job_.within = 0.001;
  const std::string log = log_of_learning();
  EXPECT_THAT(log, HasSubstr("using 20 of 60 patches"));
  EXPECT_THAT(log, HasSubstr("training ended after 1 of 1000000 steps"));
  EXPECT_TRUE(fs::exists(folder_ / "large.student/model.yaml"));
}

TEST_F(DistillVideo, TrainingIsCompleteIfTheDeadlineAllows) {
  like_.plan = LearningPlan{30, 3};
  job_.within = 3600;
  EXPECT_THAT(log_of_learning(), ::testing::Not(HasSubstr("--within")));
}

TEST_F(DistillVideo, ADeadlineThatCannotBeMetIsRefusedBeforeTheWork) {
  like_.plan.reset();
  job_.within = 0.001;
  EXPECT_THAT([&] { learn(); }, ::testing::ThrowsMessage<Error>(HasSubstr("is too short")));
  EXPECT_FALSE(fs::exists(folder_ / "large.student.part"));
}

/// Runs `oasis-infer --like bicubic` from the shell.
class LikeOption : public DistillVideo {
 protected:
  /// Returns the program's output followed by its exit code, as in "... = 0".
  std::string answer(const std::string& arguments,
                     const std::string& program = test::bin_dir() + "/oasis-infer") const {
    return test::run_shell(program + " " + arguments + " --like bicubic; echo = $?", folder_)
        .output;
  }

  const std::string film_name_ = job_.input.string();
};

TEST_F(LikeOption, EnlargesTheFilm) {
  const std::string said = answer(film_name_ + " large.mkv --filter scale=32:24 --frames 0:5");
  // The trainer has timed the teacher, and found distillation not worthwhile.
  EXPECT_THAT(said, HasSubstr("so it is used directly"));
  EXPECT_THAT(said, EndsWith("= 0\n"));
  EXPECT_EQ(media::VideoReader::open(folder_ / "large.mkv")->info().width, 128);
}

TEST_F(LikeOption, SaysWhichProgramIsMissing) {
  const fs::path alone = folder_ / "oasis-infer";
  fs::copy_file(test::bin_dir() + "/oasis-infer", alone);
  const std::string said = answer(film_name_ + " large.mkv", alone.string());
  EXPECT_THAT(said, HasSubstr(alone.string() + "-like cannot be started"));
  EXPECT_THAT(said, HasSubstr("scripts/setup oasis-infer-like"));
  EXPECT_THAT(said, EndsWith("= 1\n"));
}

TEST_F(LikeOption, WhatItCannotDoIsToldAtOnce) {
  std::ofstream(folder_ / "photo.png") << "by its name";
  EXPECT_THAT(answer(film_name_ + " large.mkv --model bicubic"), HasSubstr("omit it"));
  EXPECT_THAT(answer("photo.png large.png"), HasSubstr("--model for photos"));
  EXPECT_THAT(answer(film_name_ + " large.mkv --within 10"), HasSubstr("1h30m"));
}

TEST_F(DistillVideo, NobodysFolderIsReplaced) {
  fs::create_directories(folder_ / "large.student");
  std::ofstream(folder_ / "large.student/essay.txt") << "mine";
  job_.writing.overwrite = true;
  EXPECT_THROW(learn(), Error);
  EXPECT_TRUE(fs::exists(folder_ / "large.student/essay.txt"));
}

}  // namespace
}  // namespace oasis::distill
