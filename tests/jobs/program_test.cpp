#include <fmt/format.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <nlohmann/json.hpp>
#include <ostream>
#include <set>
#include <string>

#include "media/image/image_io.h"
#include "oasis/media/video_reader.h"
#include "support/file_steps.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/waiting.h"

namespace {

namespace fs = std::filesystem;
namespace media = oasis::media;
namespace test = oasis::test;

class InferProgram : public test::FolderTest {
 protected:
  /// `count` images with a bright square that moves.
  void make_input(int count) {
    fs::create_directory(folder_ / "in");
    for (int i = 0; i < count; ++i) {
      media::Frame frame;
      frame.resize(22, 18);
      std::fill(frame.rgb.begin(), frame.rgb.end(), 0.2F);
      for (int y = 4; y < 10; ++y) frame.plane(1)[y * 22 + (i % 20)] = 0.9F;
      media::write_png(folder_ / "in" / (std::to_string(i) + ".png"), frame);
    }
  }

  int run(const std::string& arguments) const {
    return shell(test::forked("oasis-infer ") + arguments);
  }

  /// Starts the program for `test::step_until`.
  pid_t start(const std::string& arguments) const {
    return test::start_stepping("exec oasis-infer --quiet " + arguments, folder_);
  }

  int frames_in(const fs::path& name) const {
    const auto video = media::VideoReader::open(folder_ / name);
    int frames = 0;
    for (media::Frame frame; video->next(frame);) ++frames;
    EXPECT_FALSE(video->damaged()) << name;
    return frames;
  }
};

TEST_F(InferProgram, UpscalesAClip) {
  make_input(7);
  ASSERT_EQ(run("in out.mkv --model bicubic --codec ffv1 --json report.json"), 0);
  const auto reader = media::VideoReader::open(folder_ / "out.mkv");
  EXPECT_EQ(reader->info().width, 88);
  EXPECT_EQ(reader->info().height, 72);
  int frames = 0;
  for (media::Frame frame; reader->next(frame); ++frames) {
    EXPECT_NEAR(frame.plane(0)[87], 0.2F, 0.01F);
  }
  EXPECT_EQ(frames, 7);
  const auto report = nlohmann::json::parse(read_file("report.json"));
  EXPECT_EQ(report["frames"], 7);
  EXPECT_EQ(report["output_size"], nlohmann::json({88, 72}));
}

TEST_F(InferProgram, TakesARangeAndASize) {
  make_input(7);
  ASSERT_EQ(run("in out.mkv --model bicubic --frames 2:6 --size 50x40"), 0);
  EXPECT_EQ(media::VideoReader::open(folder_ / "out.mkv")->info().width, 50);
  EXPECT_EQ(frames_in("out.mkv"), 4);
}

struct Wrong {
  const char* arguments;
  int code;
};

void PrintTo(const Wrong& wrong, std::ostream* stream) {
  *stream << "\"" << wrong.arguments << "\" gives " << wrong.code;
}

class InferProgramCodes : public InferProgram, public testing::WithParamInterface<Wrong> {};

TEST_P(InferProgramCodes, SayWhatIsWrong) {
  make_input(1);
  EXPECT_EQ(run(GetParam().arguments), GetParam().code) << GetParam().arguments;
  EXPECT_FALSE(fs::exists(folder_ / "out.mkv"));
}

INSTANTIATE_TEST_SUITE_P(Cases, InferProgramCodes,
                         testing::Values(Wrong{"--help", 0}, Wrong{"--version", 0}, Wrong{"in", 2},
                                         Wrong{"in out.mkv --model bicubic --nonsense", 2},
                                         Wrong{"in out.mkv --model bicubic --chunk 32", 2},
                                         Wrong{"in out.mkv --model bicubic --size 51x40", 2},
                                         Wrong{"in out.mkv --model ./nowhere", 2},
                                         Wrong{"nowhere.mp4 out.mkv --model bicubic", 3}));

TEST_F(InferProgram, BicubicGivesTheSameFileForEverySetting) {
  make_input(9);
  for (const char* name : {"a.mp4", "a.mkv"}) {
    std::string expected;
    for (const char* settings : {"", "--threads 1", "--threads 3 --tile 32x32", "--chunk 5"}) {
      const std::string out = (folder_ / name).string();
      ASSERT_EQ(run("in " + out + " --model bicubic --overwrite " + settings), 0);
      if (expected.empty()) expected = read_file(out);
      EXPECT_FALSE(expected.empty());
      EXPECT_TRUE(read_file(out) == expected) << name << " " << settings;
    }
  }
}

TEST_F(InferProgram, GoesOnAfterBeingKilled) {
  make_input(60);
  for (const std::string name : {"out.mkv", "frames"}) {
    const std::string options = " --model bicubic --scale 3 --chunk 5 --resume --part-frames 4" +
                                std::string(name == "frames" ? "" : " --codec ffv1");
    ASSERT_EQ(run(fmt::format("in whole-{}{}", name, options)), 0);
    const std::string job = fmt::format("in {}{}", name, options);
    const fs::path output = folder_ / name;
    const fs::path parts = output.string() + ".part.d";
    const auto sixth = name == "frames" ? fs::path(output.string() + ".part") / "000021.png"
                                        : parts / "000005.packets";
    const pid_t child = start(job);
    // Images are written in parallel, so a later one can appear before an earlier one.
    for (int i = 1; name == "frames" && i <= 20; ++i) {
      ASSERT_TRUE(
          test::step_until_exists(child, sixth.parent_path() / fmt::format("{:06d}.png", i)));
    }
    ASSERT_TRUE(test::step_until_exists(child, sixth));
    ASSERT_EQ(test::exit_status_after(SIGKILL, child), -SIGKILL);
    EXPECT_FALSE(fs::exists(output));
    EXPECT_TRUE(fs::exists(sixth));

    // Other options are refused, and the parts stay.
    EXPECT_EQ(run(job + " --size 80x80"), 2);
    ASSERT_EQ(run(job + " --json report.json"), 0);
    const auto report = nlohmann::json::parse(read_file("report.json"));
    const int before = report["frames_done_before"];
    EXPECT_GE(before, 20);
    EXPECT_EQ(report["frames"], 60 - before);
    EXPECT_FALSE(fs::exists(parts));
    if (name == "frames") {
      for (int i = 1; i <= 60; ++i) {
        const std::string image = fmt::format("{:06d}.png", i);
        EXPECT_TRUE(read_file(output / image) == read_file(folder_ / ("whole-" + name) / image))
            << image;
      }
      EXPECT_EQ(std::distance(fs::directory_iterator(output), fs::directory_iterator()), 60);
    } else {
      EXPECT_TRUE(read_file(output) == read_file(folder_ / ("whole-" + name)));
    }
  }
}

/// The names in a folder and in those in it.
std::set<std::string> names_in(const fs::path& folder) {
  std::set<std::string> names;
  for (const auto& entry : fs::recursive_directory_iterator(folder)) {
    names.insert(entry.path().lexically_relative(folder));
  }
  return names;
}

TEST_F(InferProgram, ASecondRunToTheSameOutputIsRefused) {
  make_input(10);
  for (const std::string name : {"out.mkv", "frames"}) {
    for (const std::string resume : {"--resume", "--quiet"}) {
      const fs::path out = folder_ / "results" / name;
      fs::create_directories(out.parent_path());
      const pid_t first = start(fmt::format("in results/{} --model bicubic {}", name, resume));
      ASSERT_TRUE(test::step_until_exists(first, out.string() + ".part"));
      EXPECT_EQ(run("in results/" + name + " --model bicubic --overwrite"), 2);
      EXPECT_EQ(run("in results/" + name + " --model bicubic --resume"), 2);
      EXPECT_EQ(test::exit_status_after(SIGINT, first), 130);
      if (resume != "--resume") {
        fs::remove(folder_ / "results" / "out.unfinished.mkv");
        EXPECT_EQ(names_in(folder_ / "results"), std::set<std::string>());
      }
      fs::remove_all(folder_ / "results");
    }
  }
}

TEST_F(InferProgram, NothingIsLeftOfAKilledRun) {
  make_input(10);
  for (const std::string name : {"out.mkv", "frames"}) {
    const fs::path out = folder_ / "results" / name;
    fs::create_directories(out.parent_path());
    ASSERT_EQ(run("in results/" + name + " --model bicubic --frames 0:2"), 0);
    const auto before = names_in(folder_ / "results");
    const pid_t child = start("in results/" + name + " --model bicubic --overwrite");
    ASSERT_TRUE(test::step_until_exists(child, out.string() + ".part"));
    ASSERT_EQ(test::exit_status_after(SIGKILL, child), -SIGKILL);
    const auto after = names_in(folder_ / "results");
    EXPECT_GT(after.size(), before.size());
    EXPECT_TRUE(std::includes(after.begin(), after.end(), before.begin(), before.end()));
    ASSERT_EQ(run("in results/" + name + " --model bicubic --frames 0:2 --overwrite"), 0);
    EXPECT_EQ(names_in(folder_ / "results"), before);
    fs::remove_all(folder_ / "results");
  }
}

TEST_F(InferProgram, ResumesOnlyWhatIsThere) {
  make_input(3);
  ASSERT_EQ(run("in out.mkv --model bicubic --resume"), 0);
  EXPECT_FALSE(fs::exists(folder_ / "out.mkv.part.d"));
  EXPECT_EQ(run("in out.mkv --model bicubic --resume"), 2);
  EXPECT_FALSE(fs::exists(folder_ / "out.mkv.part.d"));
}

TEST_F(InferProgram, TakesAPipeAndNamesWithADash) {
  make_input(4);
  ASSERT_EQ(run("in clip.mkv --model bicubic --codec ffv1 --scale 1"), 0);
  fs::copy_file(folder_ / "clip.mkv", folder_ / "-clip.mkv");
  ASSERT_EQ(run("-clip.mkv -out.mkv --model bicubic"), 0) << said();
  make_clip("clip.y4m", "-i clip.mkv -pix_fmt yuv420p");
  ASSERT_EQ(shell("cat clip.y4m | " + test::forked("oasis-infer - piped.mkv --model bicubic")), 0);
  for (const char* name : {"-out.mkv", "piped.mkv"}) {
    EXPECT_EQ(media::VideoReader::open(folder_ / name)->info().width, 88) << name;
    EXPECT_EQ(frames_in(name), 4) << name;
  }
  EXPECT_EQ(run("- out.mkv --model bicubic --resume </dev/null"), 2);
}

TEST_F(InferProgram, SuggestsTheOptionThatWasMeant) {
  for (const char* wrong : {"--overwite", "-overwrite", "--Over_write", "--modle=bicubic"}) {
    EXPECT_EQ(run(std::string("in.mp4 out.mp4 ") + wrong), 2);
    const std::string right =
        std::string(wrong).find("mod") != std::string::npos ? "--model" : "--overwrite";
    EXPECT_NE(said().find("did you mean '" + right + "'?"), std::string::npos) << said();
  }
}

/// What is finished can be played; the second signal leaves nothing at all.
TEST_F(InferProgram, AnInterruptLeavesWhatIsFinished) {
  make_input(100);
  const fs::path results = folder_ / "results";
  const std::string part = results / "out.mkv.part";
  for (const auto& [signal, code] : {std::pair{SIGINT, 130}, std::pair{SIGTERM, 143}}) {
    for (const bool again : {false, true}) {
      fs::create_directories(results);
      const pid_t child = start("in results/out.mkv --model bicubic --chunk 1 --codec ffv1");
      ASSERT_TRUE(test::step_until_exists(child, part));
      ASSERT_TRUE(test::step_over(child, 50));  // it opens more images than its queues hold
      if (again) ::kill(child, signal == SIGINT ? SIGTERM : SIGINT);  // pending with the other
      const int status = test::exit_status_after(signal, child);
      if (again) {
        EXPECT_LT(status, 0) << "a signal ends it";
        EXPECT_EQ(names_in(results), std::set<std::string>());
      } else {
        EXPECT_EQ(status, code);
        EXPECT_EQ(names_in(results), std::set<std::string>{"out.unfinished.mkv"});
        const int frames = frames_in("results/out.unfinished.mkv");
        EXPECT_GT(frames, 0);
        EXPECT_LT(frames, 100);
      }
      fs::remove_all(results);
    }
  }
}

}  // namespace
