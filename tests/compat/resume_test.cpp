// Jobs that a released version started with --resume and left unfinished can still be resumed.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "jobs/distillation_job.h"
#include "jobs/upscale_file.h"
#include "oasis/core/error.h"
#include "released.h"

namespace oasis::compat {
namespace {

class Resume : public Released {
 protected:
  /// Copies the interrupted run `name` into the test's folder, and returns its original options.
  jobs::FileOptions interrupted(const std::string& name) {
    copied("resume/" + name);
    const fs::path folder = folder_ / name;
    const bool images = name == "images";
    jobs::FileOptions options;
    options.input = folder / (images ? "in" : "in.mkv");
    options.output = folder / (images ? "out" : "out.mkv");
    if (name == "model" || name == "repeats") {
      options.writing.codec = "ffv1";
    } else {
      options.model = "bicubic";
    }
    options.resume = true;
    options.scene.part_frames = 2;
    journal_ = folder / (options.output.filename().string() + ".part.d") / "journal.json";
    change_journal("FOLDER", folder.string());
    return options;
  }

  void change_journal(const std::string& from, const std::string& to) const {
    std::string text = read_file(journal_);
    const auto at = text.find(from);
    ASSERT_NE(at, std::string::npos) << text;
    std::ofstream(journal_) << text.replace(at, from.size(), to);
  }

  std::string refusal(const jobs::FileOptions& options) const {
    try {
      upscale_file(options);
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ExitCode::usage);
      return error.what();
    }
    ADD_FAILURE() << "it was gone on with";
    return {};
  }

  /// Whether the run `model` was begun with a network whose frames are stabilised.
  static bool chose_student() {
    return fs::exists(kept("resume/model/out.mkv.part.d/stabiliser-2.safetensors"));
  }

  /// The model that the release chose for the run `model`.
  static std::string chosen_model() {
    if (GetParam() == "be821bc3") return "oasis-small";
    return chose_student() ? "oasis-student" : "oasis-tiny";
  }

  fs::path journal_;
};

TEST_P(Resume, GoesOnWithFinishedParts) {
  for (const std::string name : {"video", "images", "model"}) {
    const auto options = interrupted(name);
    const auto report = upscale_file(options);
    EXPECT_EQ(report.run.skipped, 2) << name;
    EXPECT_EQ(report.run.frames, 3) << name;
    EXPECT_THAT(report.warnings, testing::ElementsAre(testing::HasSubstr("an earlier version")));
    const fs::path whole = kept("resume/" + name) / (name == "images" ? "whole" : "whole.mkv");
    // The stabiliser may change between releases, so only the finished part's frames must match.
    const std::int64_t frames = name == "model" && chose_student() ? 2 : 5;
    // The tolerance allows for optical flow, which amplifies rounding differences.
    EXPECT_LT(difference(options.output, whole, frames).of_a_frame, 1) << name;
    EXPECT_FALSE(fs::exists(journal_)) << name;
  }
}

TEST_P(Resume, DistillationSeesTheOptionsOfTheFirstRun) {
  auto options = interrupted("video");
  options.model = [](const jobs::DistillationJob& job) {
    // The fingerprint has the requested automatic deinterlacing, not the reader options with which
    // a released job is resumed.
    EXPECT_TRUE(job.fingerprint.released.ends_with("\nfilters  1\n")) << job.fingerprint.released;
    return std::string("bicubic");
  };
  EXPECT_EQ(upscale_file(options).run.skipped, 2);
}

TEST_P(Resume, SaysWhyNotAndLeavesTheParts) {
  auto options = interrupted("video");
  options.frames.strength = 0.5;
  EXPECT_NE(refusal(options).find("another strength (1, now 0.5)"), std::string::npos);
  options.frames.strength = 1;
  change_journal("\"chunk\": \"33\"", "\"chunk\": \"17\"");
  EXPECT_NE(refusal(options).find("another chunk (17, now 33)"), std::string::npos);
  EXPECT_TRUE(fs::exists(journal_.parent_path() / "000001.packets"));
}

TEST_P(Resume, KnowsTheModelThatTheProgramChose) {
  const auto options = interrupted("model");
  if (GetParam() == "ec361b7") {
    // The model now appears to have changed after the journal was written.
    fs::last_write_time(journal_, fs::file_time_type::min());
  } else {
    change_journal(".safetensors=sha256:", ".safetensors=sha256:0");
  }
  const std::string model = chosen_model();
  EXPECT_NE(refusal(options).find("another model (" + model + " "), std::string::npos);
  EXPECT_TRUE(fs::exists(journal_.parent_path() / "000001.packets"));
}

INSTANTIATE_TEST_SUITE_P(, Resume, testing::ValuesIn(releases_with("resume/video")), commit_of);

/// The release chose its version of `oasis-small` for the job `model`.
class ResumeSmall : public Resume {};

TEST_P(ResumeSmall, ContinuesWithThatModelAndGivesTheSameFrames) {
  const auto options = interrupted("model");
  const auto report = upscale_file(options);
  const char* chosen = GetParam() == "6c8dceb2" ? "oasis-small-v2" : "oasis-small-v3";
  EXPECT_TRUE(report.model.starts_with(chosen)) << report.model;
  EXPECT_EQ(report.run.skipped, 2);
  EXPECT_EQ(report.run.frames, 3);
  // Rounding may differ by one code value.
  EXPECT_LT(difference(options.output, kept("resume/model/whole.mkv")).most, 1.5);
}

INSTANTIATE_TEST_SUITE_P(, ResumeSmall, testing::Values("6c8dceb2", "d0a70380"), commit_of);

/// The input of the job `repeats` shows each of three frames four times.
class ResumeRepeats : public Resume {};

TEST_P(ResumeRepeats, ContinuesWithTheModelThatTheReleaseChose) {
  const auto options = interrupted("repeats");
  const auto report = upscale_file(options);
  EXPECT_TRUE(report.model.starts_with("oasis-small")) << report.model;
  EXPECT_FALSE(report.model.starts_with("oasis-small-")) << report.model;
  EXPECT_EQ(report.run.skipped, 2);
  EXPECT_EQ(report.run.frames, 10);
  EXPECT_EQ(difference(options.output, kept("resume/repeats/whole.mkv"), 2).most, 0);
}

INSTANTIATE_TEST_SUITE_P(, ResumeRepeats, testing::Values("be821bc3"), commit_of);

}  // namespace
}  // namespace oasis::compat
