#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include <fstream>
#include <map>

#include "media/image/image_io.h"
#include "media/image/result_image.h"
#include "media_fixture.h"
#include "oasis/core/error.h"
#include "support/error_of.h"
#include "support/files.h"

// Tests which files a folder contains before and after an output is written to it.

namespace oasis::media {
namespace {

namespace fs = std::filesystem;

class PartPathTest : public MediaTest {
 protected:
  void SetUp() override {
    in_ =
        make("in.mkv", "-f lavfi -i testsrc2=s=64x48:r=25 -pix_fmt yuv420p -c:v ffv1 -frames:v 3");
  }

  /// Every file below the test's folder, with its contents.
  std::map<std::string, std::string> files() const {
    std::map<std::string, std::string> all;
    for (const auto& entry : fs::recursive_directory_iterator(folder_)) {
      if (!entry.is_regular_file()) continue;
      all[entry.path().lexically_relative(folder_)] = test::read_file(entry.path());
    }
    return all;
  }

  void image(const std::string& name, float brightness = 0.5F) const {
    Frame frame;
    frame.resize(32, 32);
    std::fill(frame.rgb.begin(), frame.rgb.end(), brightness);
    fs::create_directories(fs::path(at(name)).parent_path());
    write_png(at(name), frame);
  }

  /// Writes `in` to `out`, and returns the error's text; empty if there was none.
  static std::string write(const std::string& in, const std::string& out, bool overwrite) {
    WriterOptions options;
    options.overwrite = overwrite;
    return test::error_of([&] { copy(in, out, options); });
  }

  void expect_refused(const std::string& in, const std::string& out, const std::string& why) {
    const auto before = files();
    for (const bool overwrite : {false, true}) {
      const std::string text = write(in, out, overwrite);
      EXPECT_NE(text.find(why), std::string::npos) << out << ": " << text;
      EXPECT_EQ(text.find("add --overwrite"), std::string::npos) << text;
      EXPECT_TRUE(files() == before) << out;
    }
  }

  std::string in_;
};

TEST_F(PartPathTest, NeverHoldsAnInput) {
  image("pictures/000001.png");
  image("pictures/more/000002.png");
  fs::create_symlink(at("pictures"), at("link"));
  fs::create_symlink(at("pictures/000001.png"), at("one.png"));
  for (const char* in : {"pictures/000001.png", "pictures/more/000002.png", "pictures/more",
                         "link/000001.png", "one.png"}) {
    expect_refused(at(in), at("pictures"), "contains the input");
    expect_refused(at(in), at("link/"), "contains the input");
  }
  expect_refused(at("pictures"), at("link"), "is the input itself");
  expect_refused(at("pictures"), at("pictures/000001.png"), "is one of the images");
}

TEST_F(PartPathTest, LeavesFilesOfOthersAlone) {
  image("album/000001.png");
  image("album/holiday.png");
  image("notes/000001.png");
  std::ofstream(at("notes/000002.png")) << "no picture";
  run("ffmpeg -v error -i " + in_ + " " + at("album/%06d.png") + " -y");
  expect_refused(in_, at("album"), "is a folder with other files (");
  expect_refused(in_, at("notes"), "is a folder with other files (000002.png)");
  std::ofstream(at("text")) << "mine";
  expect_refused(in_, at("text"), "is a file, not a folder");
  expect_refused(in_, at("text/"), "is a file, not a folder");
  fs::create_directories(at("folder.png"));
  expect_refused(in_, at("folder.png"), "is a folder; specify a file in it");
}

TEST_F(PartPathTest, ReplacesAnEarlierResultWhole) {
  for (int i = 1; i <= 5; ++i) image("out/00000" + std::to_string(i) + ".png");
  // Remove the signature chunk, which earlier versions did not write.
  std::string old = files()["out/000001.png"];
  old.erase(33, 26);
  std::ofstream(at("out/000001.png"), std::ios::binary) << old;
  EXPECT_NE(write(in_, at("out"), false).find("add --overwrite"), std::string::npos);
  EXPECT_EQ(files().size(), 6U);
  EXPECT_EQ(write(in_, at("out"), true), "");
  EXPECT_EQ(files().size(), 4U);
  EXPECT_EQ(count_frames(at("out")), 3);
  fs::create_symlink(at("out"), at("link"));
  EXPECT_EQ(write(in_, at("link"), true), "");
  EXPECT_TRUE(fs::is_symlink(at("link")));
  EXPECT_EQ(files().size(), 4U);
}

TEST_F(PartPathTest, FillsTheFolderThatTheUserIsIn) {
  fs::create_directory(at("out"));
  const fs::path before = fs::current_path();
  fs::current_path(at("out"));
  const std::string first = write(in_, ".", false);
  for (int i = 4; i < 7; ++i) image("out/00000" + std::to_string(i) + ".png");
  const std::string second = write(in_, ".", true);
  fs::current_path(before);
  EXPECT_EQ(first, "");
  EXPECT_EQ(second, "");
  EXPECT_EQ(files().size(), 4U);
  EXPECT_EQ(count_frames(at("out")), 3);
}

TEST_F(PartPathTest, UnfinishedWorkOfOthersStays) {
  std::ofstream(at("out.mkv.part")) << "a download";
  image("frames.part/1.png");
  const auto before = files();
  EXPECT_EQ(write(in_, at("out.mkv"), false), "");
  EXPECT_EQ(write(in_, at("frames"), false), "");
  const auto after = files();
  EXPECT_EQ(after.size(), before.size() + 4);
  for (const auto& [name, text] : before) EXPECT_TRUE(after.at(name) == text) << name;
}

TEST_F(PartPathTest, AFullDiskLeavesTheOldResult) {
  std::ofstream(at("out.mkv")) << "precious";
  image("frames/000001.png");
  const auto before = files();
  for (const char* out : {"out.mkv", "frames", "new.mkv", "new"}) {
    const pid_t child = fork();
    if (child == 0) {
      ::signal(SIGXFSZ, SIG_IGN);
      const rlimit small{600, 600};
      ::setrlimit(RLIMIT_FSIZE, &small);
      ::_exit(write(in_, at(out), true).empty() ? 1 : 0);
    }
    int status = -1;
    ::waitpid(child, &status, 0);
    EXPECT_EQ(status, 0) << out;
    EXPECT_TRUE(files() == before) << out;
  }
}

TEST_F(PartPathTest, AFolderThatCannotBeWrittenToIsToldAtOnce) {
  image("closed/frames/000001.png");
  std::ofstream(at("closed/out.mkv")) << "precious";
  fs::permissions(at("closed"), fs::perms::owner_read | fs::perms::owner_exec |
                                    fs::perms::others_read | fs::perms::others_exec);
  const auto before = files();
  const uid_t user = ::geteuid();
  // Root may write anywhere, so the test switches to an unprivileged user.
  const bool administrator = user == 0;
  ASSERT_EQ(::seteuid(administrator ? 65534 : user), 0);
  for (const char* out : {"closed/out.mkv", "closed/frames"}) {
    WriterOptions options;
    options.overwrite = true;
    EXPECT_THROW(VideoWriter::claim(at(out), options), Error) << out;
  }
  ASSERT_EQ(::seteuid(user), 0);
  fs::permissions(at("closed"), fs::perms::owner_all);
  EXPECT_TRUE(files() == before);
}

TEST_F(PartPathTest, WhatIsFinishedIsNeverThrownAway) {
  auto reader = VideoReader::open(in_);
  auto writer = VideoWriter::create(at("out.mkv"), {}, reader->info(), 64, 48);
  for (Frame frame; reader->next(frame);) writer->write(frame);
  std::ofstream(at("out.mkv")) << "came meanwhile";
  try {
    writer->finish();
    ADD_FAILURE() << "it was replaced";
  } catch (const Error& error) {
    EXPECT_NE(std::string(error.what()).find("is in " + at("out.mkv.part")), std::string::npos)
        << error.what();
  }
  writer.reset();
  EXPECT_EQ(files()["out.mkv"], "came meanwhile");
  fs::rename(at("out.mkv.part"), at("whole.mkv"));
  EXPECT_EQ(count_frames(at("whole.mkv")), 3);
}

TEST_F(PartPathTest, LongNamesWork) {
  std::string letters;
  for (int i = 0; i < 83; ++i) letters += "動";
  for (const std::string& name : {letters + ".mkv", letters + "a.png", letters + "frames"}) {
    const std::string one = make("one.png", "-f lavfi -i testsrc2=s=64x48 -frames:v 1");
    EXPECT_EQ(write(one, at(name), false), "") << name;
    EXPECT_TRUE(fs::exists(at(name)));
  }
}

TEST_F(PartPathTest, OverwritingKeepsThePermissions) {
  for (const char* out : {"out.mkv", "out.y4m", "frames"})
    ASSERT_EQ(write(in_, at(out), false), "");
  ASSERT_EQ(shell("rm frames/*3.png && chmod 640 out.* frames/* && chmod 710 frames"), 0);
  for (const char* out : {"out.mkv", "out.y4m", "frames"}) ASSERT_EQ(write(in_, at(out), true), "");
  ASSERT_EQ(shell("stat -c %a out.mkv out.y4m frames frames/* | xargs"), 0);
  EXPECT_EQ(said(), "640 640 710 640 640 640\n");
}

}  // namespace
}  // namespace oasis::media
