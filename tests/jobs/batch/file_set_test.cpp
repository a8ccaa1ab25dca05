#include <fmt/format.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "oasis/media/video_reader.h"
#include "support/file_steps.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/waiting.h"

// Runs oasis-infer on folders of videos and photos.

namespace oasis::jobs {
namespace {

namespace fs = std::filesystem;
using Names = std::set<std::string>;

class FileSet : public test::FolderTest {
 protected:
  void SetUp() override { fs::create_directory(folder_ / "in"); }

  /// Writes a clip or image of a test pattern to the test's folder.
  void put(const std::string& name, int frames = 3) const {
    make_clip(name, fmt::format("-f lavfi -i testsrc=s=32x24 -frames:v {}", frames));
  }

  /// Writes `count` equal clips of ten frames to "in", and returns their names.
  Names put_clips(int count) const {
    put("clip.mkv", 10);
    Names names;
    for (int i = 0; i < count; ++i) names.insert(fmt::format("{}.mkv", i));
    for (const std::string& name : names) write_file("in/" + name, read_file("clip.mkv"));
    return names;
  }

  int run(const std::string& arguments) const {
    return shell(
        test::forked("oasis-infer --threads 1 " + arguments + " --model bicubic >/dev/null 2>log"));
  }

  /// Runs the program, expects exit code `code`, and returns the number of files in each final
  /// state.
  std::map<std::string, int> states_after(const std::string& arguments, int code) const {
    EXPECT_EQ(run(arguments + " --json report.json"), code) << log();
    std::map<std::string, int> states;
    const auto report = nlohmann::json::parse(read_file("report.json"));
    for (const auto& file : report["files"]) ++states[file["state"]];
    return states;
  }

  pid_t start(const std::string& arguments) const {
    return test::start_shell(
        test::forked("oasis-infer --model bicubic --quiet 2>/dev/null ") + arguments, folder_);
  }

  std::string log() const { return read_file("log"); }

  /// All files below a folder.
  Names names_in(const std::string& folder) const {
    Names names;
    std::error_code none;
    for (const auto& entry : fs::recursive_directory_iterator(folder_ / folder, none)) {
      if (entry.is_regular_file()) names.insert(entry.path().lexically_relative(folder_ / folder));
    }
    return names;
  }

  int frames_of(const std::string& name) const {
    const auto video = media::VideoReader::open(folder_ / name);
    int frames = 0;
    for (media::Frame frame; video->skip(frame);) ++frames;
    return video->damaged() ? -1 : frames;
  }
};

TEST_F(FileSet, VideosAndPhotosAreMadeWithTheirFolders) {
  put("in/a.mp4", 5);
  put("in/sub/b.avi", 4);
  put("in/sub/b.mkv");
  put("in/sub/photo.png", 1);
  put("in/shot.01/%d.png", 6);
  std::ofstream(folder_ / "in/notes.txt") << "mine";
  std::ofstream(folder_ / "in/sub/broken.mp4") << "no video";
  std::ofstream(folder_ / "in/empty.mov").close();
  EXPECT_EQ(states_after("in out --codec h264", 6),
            (std::map<std::string, int>{{"done", 5}, {"failed", 2}}));
  const Names made = {"a.mp4",
                      "shot.01/000001.png",
                      "shot.01/000002.png",
                      "shot.01/000003.png",
                      "shot.01/000004.png",
                      "shot.01/000005.png",
                      "shot.01/000006.png",
                      "sub/b.avi.mkv",
                      "sub/b.mkv",
                      "sub/photo.png"};
  EXPECT_EQ(names_in("out"), made);
  EXPECT_EQ(frames_of("out/a.mp4"), 5);
  EXPECT_EQ(frames_of("out/sub/b.avi.mkv"), 4);
  for (const char* name : {"in/sub/broken.mp4", "in/empty.mov", "in/notes.txt"}) {
    EXPECT_NE(log().find(name), std::string::npos) << name << " is not named in\n" << log();
  }
  // A second run produces nothing: finished files are skipped, and broken ones fail again.
  const auto time = fs::last_write_time(folder_ / "out/a.mp4");
  EXPECT_EQ(states_after("in out --codec h264", 6),
            (std::map<std::string, int>{{"done before", 5}, {"failed", 2}}));
  EXPECT_EQ(fs::last_write_time(folder_ / "out/a.mp4"), time);
  EXPECT_EQ(names_in("out"), made);
}

TEST_F(FileSet, OnlyWhatIsWholeAndOfTheseOptionsIsSkipped) {
  for (const char* name : {"in/1.mp4", "in/2.mkv", "in/3.webm", "in/4.mov"}) put(name);
  ASSERT_EQ(run("in out"), 0) << log();
  // Output 1 is truncated, the source of 2 changes, 3 is deleted, and 4 becomes a user's own file.
  fs::resize_file(folder_ / "out/1.mp4", fs::file_size(folder_ / "out/1.mp4") - 1);
  put("in/2.mkv", 4);
  std::ofstream(folder_ / "out/4.mov") << "mine";
  fs::remove(folder_ / "out/3.webm");
  EXPECT_EQ(states_after("in out", 6), (std::map<std::string, int>{{"done", 1}, {"failed", 3}}));
  EXPECT_EQ(frames_of("out/2.mkv"), 3) << "replaced without --overwrite";
  EXPECT_NE(log().find("another input: --resume --overwrite"), std::string::npos) << log();
  EXPECT_EQ(states_after("in out --resume --overwrite", 6),
            (std::map<std::string, int>{{"done before", 1}, {"done", 1}, {"failed", 2}}));
  EXPECT_EQ(frames_of("out/2.mkv"), 4);
  EXPECT_EQ(read_file("out/4.mov"), "mine");
  EXPECT_EQ(run("in in"), 2) << "the sources themselves";
}

TEST_F(FileSet, TheReportSumsTheFramesOfAllVideos) {
  put("in/a.mkv", 2);
  put("in/b.mkv", 3);
  ASSERT_EQ(run("in out --json report.json"), 0) << log();
  EXPECT_EQ(nlohmann::json::parse(read_file("report.json"))["frames"], 5);
}

TEST_F(FileSet, AFolderOfRawFilesIsRefusedWithTheCause) {
  write_file("in/a.raf", "FUJIFILMCCD-RAW 0201");
  EXPECT_EQ(run("in out"), 3);
  EXPECT_NE(log().find("a.raf is a camera raw file"), std::string::npos) << log();
}

TEST_F(FileSet, ADamagedSourceIsToldByEachRun) {
  put("in/whole.mp4");
  make_clip("in/broken.mp4", "-f lavfi -i testsrc=s=96x64 -frames:v 50 -movflags +faststart");
  fs::resize_file(folder_ / "in/broken.mp4", fs::file_size(folder_ / "in/broken.mp4") * 2 / 3);
  using States = std::map<std::string, int>;
  EXPECT_EQ(states_after("in out --scale 1", 5), (States{{"damaged", 1}, {"done", 1}}));
  const auto time = fs::last_write_time(folder_ / "out/broken.mp4");
  EXPECT_EQ(states_after("in out --scale 1", 5), (States{{"damaged", 1}, {"done before", 1}}));
  EXPECT_EQ(fs::last_write_time(folder_ / "out/broken.mp4"), time);
}

TEST_F(FileSet, TakesAPatternAndAnOutputInTheFolder) {
  for (const char* name : {"in/a.mp4", "in/b.mkv", "in/c.mkv", "in/sub/d.mkv"}) put(name);
  ASSERT_EQ(run("'in/*.mkv' two"), 0) << log();
  EXPECT_EQ(names_in("two"), (Names{"b.mkv", "c.mkv"}));
  ASSERT_EQ(run("'in/*/*.mkv' one"), 0) << log();
  EXPECT_EQ(names_in("one"), Names{"sub/d.mkv"});
  EXPECT_EQ(run("'in/*.avi' none"), 3);
  EXPECT_EQ(run("'in/*.mkv' none --codec nonsense"), 6);
  EXPECT_NE(log().find("in/c.mkv: "), std::string::npos) << "not named in\n" << log();
  EXPECT_EQ(run("'in/*.mkv' one.mkv"), 2);
  for (int i = 0; i < 2; ++i) {  // The second run must not take the first run's outputs as inputs.
    ASSERT_EQ(run("in in/large"), 0) << log();
    EXPECT_EQ(names_in("in/large"), (Names{"a.mp4", "b.mkv", "c.mkv", "sub/d.mkv"}));
  }
}

TEST_F(FileSet, TwoRunsShareAFolder) {
  const Names names = put_clips(12);
  const pid_t one = start("in out --json 1.json"), two = start("in out --json 2.json");
  const int codes[] = {test::exit_status(one), test::exit_status(two)};
  std::map<std::string, int> made;
  for (const char* name : {"1.json", "2.json"}) {
    const auto report = nlohmann::json::parse(read_file(name));
    for (const auto& file : report["files"]) {
      if (file["state"] == "done") ++made[file["input"]];
    }
  }
  EXPECT_EQ(made.size(), 12);
  for (const auto& [name, times] : made) EXPECT_EQ(times, 1) << name;
  // One run may exit with 6 if the other was still processing the last file.
  EXPECT_TRUE(codes[0] == 0 || codes[1] == 0);
  EXPECT_EQ(names_in("out"), names);
}

TEST_F(FileSet, AnInterruptKeepsWhatIsDoneAndTheNextRunGoesOn) {
  const Names names = put_clips(5);
  const pid_t child =
      test::start_stepping("exec oasis-infer in out --model bicubic --resume --quiet", folder_);
  ASSERT_TRUE(test::step_until_exists(child, folder_ / "out/1.mkv"));
  EXPECT_EQ(test::exit_status_after(SIGINT, child), 130);
  const auto states = states_after("in out --resume", 0);
  EXPECT_GE(states.at("done before"), 2);
  EXPECT_GE(states.at("done"), 1);
  EXPECT_EQ(names_in("out"), names);
  for (const std::string& name : names) EXPECT_EQ(frames_of("out/" + name), 10) << name;
}

TEST_F(FileSet, SharesAreWholeTogether) {
  Names names;
  for (int i = 0; i < 7; ++i) {
    names.insert(fmt::format("{}.mkv", i));
    put(fmt::format("in/{}.mkv", i), i + 1);
  }
  std::size_t largest = 0;
  for (const char* shard : {"--shard 1/3", "--shard 2/3", "--shard 3/3"}) {
    const std::size_t before = names_in("out").size();
    ASSERT_EQ(run(std::string("in out ") + shard), 0) << log();
    largest = std::max(largest, names_in("out").size() - before);
  }
  EXPECT_EQ(names_in("out"), names);
  EXPECT_LE(largest, 3);
  EXPECT_EQ(run("in/1.mkv one.mkv --shard 1/3"), 2);
}

TEST_F(FileSet, VerifyTellsWholeResultsFromOthers) {
  put("in/a.mp4", 9);
  put("in/b.mkv", 9);
  ASSERT_EQ(run("in out"), 0) << log();
  EXPECT_EQ(run("in out --verify"), 0) << log();
  EXPECT_EQ(run("in/a.mp4 out/a.mp4 --verify"), 0) << log();
  put("in/a.mp4", 8);
  EXPECT_EQ(run("in/a.mp4 out/a.mp4 --verify"), 1);
  EXPECT_EQ(run("in out --verify"), 6);
  EXPECT_EQ(run("in/a.mp4 out/none.mp4 --verify"), 3);
  fs::resize_file(folder_ / "out/b.mkv", fs::file_size(folder_ / "out/b.mkv") / 2);
  EXPECT_EQ(run("in/b.mkv out/b.mkv --verify"), 3);
  put("in/a.mp4", 9);
  EXPECT_EQ(run("in out --verify"), 6) << "only the unreadable output is at fault";
}

TEST_F(FileSet, VerifyLooksAtTimesAndSound) {
  make_clip("a.mkv", "-f lavfi -i testsrc=s=32x24:d=2 -f lavfi -i sine=d=2 -c:a aac");
  ASSERT_EQ(run("a.mkv large.mkv"), 0) << log();
  EXPECT_EQ(run("a.mkv large.mkv --verify"), 0);
  make_clip("silent.mkv", "-i large.mkv -an -c copy");
  make_clip("short.mkv", "-i large.mkv -t 1 -i large.mkv -map 0:a -map 1:v -c copy");
  make_clip("slow.mkv", "-itsscale 1.1 -i large.mkv -i large.mkv -map 0:v -map 1:a -c copy");
  for (const char* name : {"silent.mkv", "short.mkv", "slow.mkv"}) {
    EXPECT_EQ(run(std::string("a.mkv ") + name + " --verify"), 1) << name;
  }
}

}  // namespace
}  // namespace oasis::jobs
