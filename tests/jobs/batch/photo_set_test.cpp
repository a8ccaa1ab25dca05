#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "media/image/image_header.h"
#include "media/image/image_io.h"
#include "media/image/photo_writer.h"
#include "support/file_steps.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/waiting.h"

namespace oasis::jobs {
namespace {

namespace fs = std::filesystem;

class PhotoSet : public test::FolderTest {
 protected:
  void SetUp() override { fs::create_directory(folder_ / "in"); }

  /// Writes a uniformly gray image to `name`, relative to the test's folder.
  void put(const std::string& name, int width, int height, float gray = 0.5F) const {
    media::Frame frame;
    frame.resize(width, height);
    std::fill(frame.rgb.begin(), frame.rgb.end(), gray);
    if (name.ends_with("jpg")) {
      media::write_jpeg(folder_ / name, frame, 95);
    } else {
      media::write_png(folder_ / name, frame);
    }
  }

  void put_three() const {
    put("in/1.png", 24, 16, 0.2F);
    put("in/2.png", 16, 24, 0.4F);
    put("in/3.jpg", 20, 20, 0.6F);
  }

  /// Runs the program in the test's folder.
  int run(const std::string& arguments) const {
    return shell(test::forked("oasis-infer ") + arguments + " --model bicubic >/dev/null 2>log");
  }

  std::string log() const { return read_file(folder_ / "log"); }

  /// Returns the name and contents of each file in a folder.
  std::map<std::string, std::string> files_in(const std::string& folder) const {
    std::map<std::string, std::string> files;
    if (!fs::exists(folder_ / folder)) return files;
    for (const auto& entry : fs::directory_iterator(folder_ / folder)) {
      files[entry.path().filename()] = read_file(entry.path());
    }
    return files;
  }

  std::set<std::string> names_of(const std::string& folder) const {
    std::set<std::string> names;
    if (!fs::exists(folder_ / folder)) return names;
    for (const auto& entry : fs::directory_iterator(folder_ / folder)) {
      names.insert(entry.path().filename());
    }
    return names;
  }
};

TEST_F(PhotoSet, EachPhotoIsMadeUnderItsOwnName) {
  put_three();
  ASSERT_EQ(run("in out --json report.json"), 0) << log();
  EXPECT_EQ(names_of("out"), (std::set<std::string>{"1.png", "2.png", "3.jpg"}));
  const auto second = media::read_image(folder_ / "out/2.png");
  EXPECT_EQ(second.frame.width, 64);
  EXPECT_EQ(second.frame.height, 96);
  EXPECT_NEAR(second.frame.rgb[100], 0.4F, 0.01);
  EXPECT_NEAR(media::read_image(folder_ / "out/3.jpg").frame.rgb[100], 0.6F, 0.01);
  const auto report = nlohmann::json::parse(read_file(folder_ / "report.json"));
  EXPECT_EQ(report["frames"], 3);
  ASSERT_EQ(report["photos"].size(), 3);
  EXPECT_EQ(report["photos"][1]["output_size"], nlohmann::json({64, 96}));
}

TEST_F(PhotoSet, GrayPhotosOfSixteenBitsKeepTheirLevel) {
  media::PhotoFormat format;
  format.width = format.height = 16;
  format.gray = true;
  format.bit_depth = 16;
  const std::vector<std::uint16_t> codes(std::size_t{16} * 16, 12345);
  const auto writer = media::PhotoWriter::create(folder_ / "in.png", format);
  writer->write(codes.data(), format.height);
  writer->finish();
  ASSERT_EQ(run("in.png out.png"), 0) << log();
  const media::Image result = media::read_image(folder_ / "out.png");
  EXPECT_TRUE(result.gray);
  EXPECT_EQ(result.bit_depth, 16);
  EXPECT_NEAR(result.frame.rgb[100] * 65535, 12345, 1);
  // With a video extension for the output, a photo becomes a one-frame video.
  ASSERT_EQ(run("in.png out.mp4"), 0) << log();
  EXPECT_EQ(run("in.png out.mp4 --verify"), 0) << log();
}

TEST_F(PhotoSet, SixteenBitsAreToBeHad) {
  put("in.png", 24, 16);
  ASSERT_EQ(run("in.png out.png --codec png16"), 0) << log();
  EXPECT_EQ(media::read_image(folder_ / "out.png").bit_depth, 16);
  EXPECT_EQ(run("in.png out.jpg --codec png16"), 2);
  EXPECT_EQ(run("in.png other.png --encoder-options pred=mixed"), 2);
}

TEST_F(PhotoSet, FramesOfAFilmStayOne) {
  for (const char* name : {"in/1.png", "in/2.png"}) put(name, 24, 16);
  ASSERT_EQ(run("in out"), 0);
  EXPECT_EQ(names_of("out"), (std::set<std::string>{"000001.png", "000002.png"}));
  ASSERT_EQ(run("in photos --photos"), 0);
  EXPECT_EQ(names_of("photos"), (std::set<std::string>{"1.png", "2.png"}));
}

TEST_F(PhotoSet, SinglePhotosAreAddedToAFolderAsAWholeSetWouldBe) {
  put_three();
  make_clip("in/4.bmp", "-f lavfi -i testsrc2=s=16x16 -frames:v 1");
  ASSERT_EQ(run("in all --photos"), 0) << log();
  make_clip("video.mkv", "-i in/1.png -c:v ffv1");
  ASSERT_EQ(run("video.mkv out/"), 0) << log();
  auto expected = files_in("all");
  expected["000001.png"] = read_file("out/000001.png");
  for (const std::string photo : {"1.png", "2.png", "3.jpg --overwrite", "4.bmp"}) {
    ASSERT_EQ(run("--out out in/" + photo), 0) << log();
  }
  EXPECT_TRUE(files_in("out") == expected);
  EXPECT_EQ(run("in/1.png out/"), 2);
  EXPECT_EQ(run("in/1.png out/ --resume"), 0) << log();
  ASSERT_EQ(run("in/1.png jpeg/ --codec jpg"), 0) << log();
  EXPECT_EQ(names_of("jpeg"), std::set<std::string>{"1.jpg"});
}

TEST_F(PhotoSet, AnAnimationOrAPhotoWithVideoOptionsStillGivesNumberedFrames) {
  put("a.png", 24, 16);
  make_clip("moving.png", "-f lavfi -i testsrc2=s=16x16 -frames:v 2 -f apng");
  for (const std::string input : {"moving.png", "a.png --filter hflip", "a.png --no-photos"}) {
    ASSERT_EQ(run(input + " --out out --overwrite"), 0) << log();
    EXPECT_TRUE(names_of("out").contains("000001.png")) << input;
    EXPECT_EQ(names_of("out").size(), input == "moving.png" ? 2U : 1U) << input;
  }
}

TEST_F(PhotoSet, AnAnimationFailsWhereOnlyItsFirstFrameWouldBeWritten) {
  put("in/a.jpg", 24, 16);
  make_clip("in/1.png", "-f lavfi -i testsrc2=s=16x16 -frames:v 2 -f apng");
  EXPECT_EQ(run("in out"), 5);
  EXPECT_EQ(names_of("out"), std::set<std::string>{"a.jpg"});
  for (const char* arguments : {"in/1.png one.png", "in video.mkv", "in all --no-photos"}) {
    EXPECT_NE(run(arguments), 0) << arguments;
    EXPECT_NE(log().find("in/1.png is animated"), std::string::npos) << log();
  }
}

TEST_F(PhotoSet, ABrokenPhotoIsNamedAndPassedOver) {
  put_three();
  std::ofstream(folder_ / "in/broken.jpg") << "no picture";
  const std::string half = read_file(folder_ / "in/3.jpg");
  std::ofstream(folder_ / "in/half.jpg") << half.substr(0, half.size() - 20);
  EXPECT_EQ(run("in out"), 5);
  EXPECT_EQ(names_of("out"), (std::set<std::string>{"1.png", "2.png", "3.jpg"}));
  EXPECT_NE(log().find("in/broken.jpg"), std::string::npos) << log();
  EXPECT_NE(log().find("in/half.jpg"), std::string::npos) << log();
  fs::remove_all(folder_ / "in");
  fs::create_directory(folder_ / "in");
  std::ofstream(folder_ / "in/broken.jpg") << "no picture";
  EXPECT_EQ(run("in none"), 3);
  EXPECT_FALSE(fs::exists(folder_ / "none"));
}

TEST_F(PhotoSet, WhatCannotBeWrittenBecomesPngAndNothingIsOverwritten) {
  put("in/a.png", 24, 16, 0.2F);
  make_clip("in/a.bmp", "-i in/a.png -vf scale=12:8");
  make_clip("in/a.tif", "-i in/a.png -vf scale=16:8");
  make_clip("in/b.tif", "-i in/a.png -vf scale=20:8");
  ASSERT_EQ(run("in out"), 0) << log();
  EXPECT_EQ(names_of("out"), (std::set<std::string>{"a.png", "a.bmp.png", "a.tif.png", "b.png"}));
  EXPECT_EQ(media::read_image(folder_ / "out/a.png").frame.width, 96);
  EXPECT_EQ(media::read_image(folder_ / "out/a.tif.png").frame.width, 64);
}

TEST_F(PhotoSet, OnlyItsOwnPhotosAreReplaced) {
  put_three();
  fs::create_directory(folder_ / "out");
  std::ofstream(folder_ / "out/notes.txt") << "mine";
  put("out/2.png", 8, 8);
  const auto before = files_in("out");
  for (const char* options : {"", " --overwrite", " --resume"}) {
    EXPECT_EQ(run(std::string("in out") + options), 2) << options;
    EXPECT_EQ(files_in("out"), before) << options;
  }
  fs::remove(folder_ / "out/2.png");
  ASSERT_EQ(run("in out"), 0) << log();
  const auto made = files_in("out");
  EXPECT_EQ(made.size(), 4);
  EXPECT_EQ(made.at("notes.txt"), "mine");
  EXPECT_EQ(run("in out"), 2);
  EXPECT_NE(log().find("--resume"), std::string::npos) << log();
  EXPECT_EQ(run("in out --overwrite --scale 2"), 0) << log();
  EXPECT_EQ(media::read_image(folder_ / "out/2.png").frame.width, 32);
  EXPECT_EQ(names_of("out").size(), 4);
  // The input folder is never overwritten, however its path is spelled.
  const auto source = files_in("in");
  for (const char* output : {"in", "in/", "."}) {
    EXPECT_EQ(run(std::string("in ") + output + " --overwrite"), 2) << output;
  }
  EXPECT_EQ(files_in("in"), source);
}

TEST_F(PhotoSet, GoesOnWithWhatIsMissing) {
  put_three();
  ASSERT_EQ(run("in out"), 0);
  const auto whole = files_in("out");
  fs::remove(folder_ / "out/2.png");
  const auto kept = fs::last_write_time(folder_ / "out/1.png");
  ASSERT_EQ(run("in out --resume --json report.json"), 0) << log();
  EXPECT_EQ(files_in("out"), whole);
  EXPECT_EQ(fs::last_write_time(folder_ / "out/1.png"), kept);
  const auto report = nlohmann::json::parse(read_file(folder_ / "report.json"));
  EXPECT_EQ(report["frames"], 1);
  EXPECT_EQ(report["frames_done_before"], 2);
  EXPECT_EQ(run("in out --resume"), 0);
}

TEST_F(PhotoSet, AnInterruptLeavesWholePhotos) {
  for (int i = 0; i < 40; ++i) put("in/" + std::to_string(i) + ".png", 60, 40 + 2 * i);
  for (const int signal : {SIGINT, SIGKILL}) {
    const pid_t child =
        test::start_stepping("exec oasis-infer in out --model bicubic --resume --quiet", folder_);
    const fs::path sign = folder_ / "out" / (signal == SIGINT ? "1.png" : "12.png");
    ASSERT_TRUE(test::step_until_exists(child, sign));
    EXPECT_EQ(run("in out --resume"), 2) << "a second run";
    ASSERT_EQ(test::exit_status_after(signal, child), signal == SIGINT ? 130 : -SIGKILL);
    std::size_t photos = 0;
    for (const std::string& name : names_of("out")) {
      if (!name.ends_with(".png")) continue;
      ++photos;
      EXPECT_EQ(media::read_image(folder_ / "out" / name).frame.width, 240) << name;
    }
    EXPECT_GE(photos, 1);
    EXPECT_LT(photos, 40);
    if (signal == SIGINT) {
      EXPECT_EQ(photos, names_of("out").size());
    }
  }
  ASSERT_EQ(run("in out --resume"), 0) << log();
  EXPECT_EQ(names_of("out").size(), 40) << "what the killed run left is still there";
  EXPECT_EQ(names_of(".").size(), 3);  // in, out, log
}

TEST_F(PhotoSet, OnePhotoGoesByTheNameOfItsOutput) {
  put("a.png", 24, 16);
  ASSERT_EQ(run("a.png OUT.PNG"), 0) << log();
  ASSERT_EQ(run("a.png b.JPG --crf 0"), 0) << log();
  EXPECT_EQ(read_file(folder_ / "OUT.PNG").substr(1, 3), "PNG");
  EXPECT_EQ(read_file(folder_ / "b.JPG").substr(0, 2), "\xFF\xD8");
  EXPECT_EQ(run("a.png c.webp"), 2);
  EXPECT_NE(log().find(".png or .jpg"), std::string::npos) << log();
  EXPECT_EQ(run("a.png c.png --codec ffv1"), 2);
}

TEST_F(PhotoSet, TransparencyIsEnlargedWithoutFringes) {
  // A red disc with a soft edge, surrounded by fully transparent green.
  make_clip("logo.png",
            "-f lavfi -i \"color=red:s=64x48,format=rgba,"
            "geq=r='255*lt(hypot(X-32,Y-24),16)':g='255*gte(hypot(X-32,Y-24),16)':b=0:"
            "a='clip(255*(16-hypot(X-32,Y-24)),0,255)'\" -frames:v 1");
  ASSERT_EQ(run("logo.png large.png"), 0) << log();
  ASSERT_EQ(run("logo.png large.jpg"), 0);
  EXPECT_NE(log().find("transparency"), std::string::npos) << log();
  const auto large = media::read_image(folder_ / "large.png");
  EXPECT_TRUE(large.has_alpha);
  EXPECT_EQ(large.frame.width, 256);
  for (std::size_t i = 0; i < large.frame.plane_size(); ++i) {
    ASSERT_NEAR(large.frame.plane(1)[i], 0, 0.02) << "green shows at " << i;
  }
  EXPECT_NEAR(media::read_image(folder_ / "large.jpg").frame.plane(1)[0], 1, 0.02) << "not white";
}

TEST_F(PhotoSet, ScansKeepTheirPrintResolution) {
  const std::string pattern = "-f lavfi -i testsrc=s=16x16,setsar=1 -frames:v 1 ";
  make_clip("in/a.png", pattern + "-dpi 300");
  make_clip("in/b.tif", pattern + "-dpi 600");
  make_clip("in/c.jpg", pattern);
  std::string jpeg = read_file("in/c.jpg");
  const std::string hundred_per_cm("\2\0\x64\0\x64", 5);
  write_file("in/c.jpg", jpeg.replace(jpeg.find("JFIF") + 7, 5, hundred_per_cm));
  make_clip("in/d.jpg", pattern);
  ASSERT_EQ(run("in out"), 0) << log();
  for (const auto& [name, dpi] :
       {std::pair{"a.png", 300}, {"b.png", 600}, {"c.jpg", 254}, {"d.jpg", 0}}) {
    const auto [x, y] = media::read_picture_header(folder_ / "out" / name).resolution;
    EXPECT_NEAR(x, dpi, 0.05) << name;
    EXPECT_NEAR(y, dpi, 0.05) << name;
  }
}

}  // namespace
}  // namespace oasis::jobs
