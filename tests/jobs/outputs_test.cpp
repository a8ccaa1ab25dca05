#include <fmt/format.h>
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "support/folder_test.h"
#include "support/forked.h"

// Runs oasis-infer to test which format, codec, name and frame rate an output gets.

namespace oasis::jobs {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;
using testing::Not;
using testing::UnorderedElementsAre;

class Outputs : public test::FolderTest {
 protected:
  int run(const std::string& arguments, const std::string& model = "bicubic") const {
    return shell(
        test::forked(fmt::format("oasis-infer {} --model {} --threads 1", arguments, model)));
  }

  /// Writes three frames of a test pattern, unless `options` say otherwise.
  void put(const std::string& name, const std::string& options = "") const {
    make_clip(name, "-f lavfi -i testsrc2=s=32x32 -frames:v 3 " + options);
  }

  std::string probe(const std::string& name, const std::string& entry) const {
    EXPECT_EQ(shell(test::forked(
                  fmt::format("ffprobe -v error -of csv=p=0 -select_streams v -show_entries "
                              "stream={} '{}'",
                              entry, name))),
              0);
    return said().substr(0, said().find_first_of(",\n"));
  }

  std::set<std::string> names_in(const std::string& folder) const {
    std::set<std::string> names;
    for (const auto& entry : fs::directory_iterator(folder_ / folder)) {
      names.insert(entry.path().filename());
    }
    return names;
  }

  /// Rewrites an output's journal in the format of release 2a1c1b8.
  void make_journal_released(const std::string& output) const {
    const std::string name = output + ".part.d/journal.json";
    auto journal = nlohmann::json::parse(read_file(name));
    ASSERT_EQ(journal["work"].erase("frame rate"), 1U);
    ASSERT_EQ(journal["settled"].erase("codec"), 1U);
    ASSERT_EQ(journal["settled"].erase("reader"), 1U);
    std::ofstream(folder_ / name) << journal;
  }
};

TEST_F(Outputs, AFolderHasAllThatFFmpegReadsAsVideo) {
  put("in/a.avi");
  ASSERT_EQ(run("in out --scale 1"), 0) << said();
  put("in/a.asf");
  put("in/MOV001.MOD", "-f vob");
  std::ofstream(folder_ / "in/notes.txt") << "mine";
  ASSERT_EQ(run("in out --scale 1"), 0) << "a.mkv stays the output of a.avi\n" << said();
  EXPECT_THAT(said(), HasSubstr("notes.txt"));
  EXPECT_THAT(names_in("out"), UnorderedElementsAre("a.mkv", "a.asf.mkv", "MOV001.mkv"));
  ASSERT_EQ(run("'in/*.MOD' matched"), 0) << said();
  EXPECT_THAT(names_in("matched"), UnorderedElementsAre("MOV001.mkv"));
}

TEST_F(Outputs, AFolderGetsContainersThatHoldTheCodec) {
  for (const char* name : {"in/a.mp4", "in/b.webm", "in/b.mkv"}) put(name);
  ASSERT_EQ(run("in prores --codec prores"), 0) << said();
  EXPECT_THAT(names_in("prores"), UnorderedElementsAre("a.mov", "b.mkv", "b.webm.mkv"));
  EXPECT_EQ(probe("prores/a.mov", "codec_name"), "prores");
  EXPECT_EQ(run("in prores --codec prores --verify"), 0) << said();
  ASSERT_EQ(run("in h264 --codec h264"), 0) << said();
  EXPECT_THAT(names_in("h264"), UnorderedElementsAre("a.mp4", "b.mkv", "b.webm.mkv"));
}

TEST_F(Outputs, AFolderHonorsImageCodecs) {
  for (const char* name : {"in/shot/%d.png", "in/a.mp4", "in/shot.mkv"}) put(name);
  ASSERT_EQ(run("in deep --codec png16"), 0) << said();
  EXPECT_EQ(probe("deep/shot/000003.png", "pix_fmt"), "rgb48be");
  ASSERT_EQ(run("in exr --codec exr --encoder-options compression=rle"), 0) << said();
  EXPECT_THAT(names_in("exr"), UnorderedElementsAre("a", "shot", "shot.mkv"));
  for (const char* name : {"exr/a", "exr/shot", "exr/shot.mkv"}) {
    EXPECT_THAT(names_in(name), UnorderedElementsAre("000001.exr", "000002.exr", "000003.exr"));
  }
  EXPECT_EQ(shell(test::forked("ffmpeg -v error -xerror -i exr/a/000003.exr -f null -")), 0)
      << said();
  ASSERT_EQ(run("in exr --codec exr --encoder-options compression=rle"), 0) << said();
  EXPECT_THAT(said(), testing::ContainsRegex("done before +3"));
}

TEST_F(Outputs, AnImageSequenceGetsItsFrameRate) {
  put("in/%d.png");
  ASSERT_EQ(run("in film.mp4 --fps 23.976"), 0) << said();
  EXPECT_EQ(probe("film.mp4", "avg_frame_rate"), "24000/1001");
  ASSERT_EQ(run("in slides.mp4 --fps 1/2 --time 2-6"), 0) << said();
  EXPECT_EQ(probe("slides.mp4", "duration"), "4.000000");
  EXPECT_EQ(run("in no.mp4 --fps 0"), 2);
  EXPECT_EQ(run("film.mp4 no.mp4 --fps 25"), 2);
  EXPECT_THAT(said(), HasSubstr("--filter fps="));
}

TEST_F(Outputs, TheFrameRateCountsForResumeAndForFinishedOutputs) {
  put("in/shot/%d.png");
  ASSERT_EQ(run("in/shot a.mkv --plan 1 --fps 30"), 0) << said();
  EXPECT_EQ(run("in/shot a.mkv --part 1"), 2);
  EXPECT_THAT(said(), HasSubstr("frame rate (30, now 25)"));
  ASSERT_EQ(run("in/shot b.mkv --plan 1"), 0) << said();
  make_journal_released("b.mkv");
  EXPECT_EQ(run("in/shot b.mkv --part 1 --fps 30"), 2);
  EXPECT_EQ(run("in/shot b.mkv --part 1"), 0) << said();
  ASSERT_EQ(run("in out"), 0) << said();
  EXPECT_EQ(run("in out --fps 25"), 0) << said();
  EXPECT_EQ(run("in out --fps 30"), 6) << said();
}

TEST_F(Outputs, Above4096PixelsIsHevcAndAnnounced) {
  put("in.mkv", "-s 1040x16 -frames:v 1");
  ASSERT_EQ(run("in.mkv large.mp4"), 0) << said();
  EXPECT_THAT(said(), HasSubstr("will be 4160x64"));
  EXPECT_LT(said().find("--fit 3840x2160"), said().find("with bicubic"));
  EXPECT_EQ(probe("large.mp4", "codec_name"), "hevc");
  ASSERT_EQ(run("in.mkv small.mp4 --fit 3840x2160"), 0) << said();
  EXPECT_THAT(said(), Not(HasSubstr("--fit")));
  EXPECT_EQ(probe("small.mp4", "codec_name"), "h264");
}

TEST_F(Outputs, BeyondTheHighestLevelIsAWarning) {
  put("in.mkv", "-s 4240x16 -frames:v 1");
  ASSERT_EQ(run("in.mkv large.mp4 --json report.json"), 0) << said();
  EXPECT_THAT(read_file("report.json"), HasSubstr("level 6.2"));
  EXPECT_EQ(probe("large.mp4", "width"), "16960");
}

TEST_F(Outputs, AnUnfinishedJobKeepsItsCodec) {
  put("in.mkv", "-s 1040x16 -frames:v 1");
  for (const std::string codec : {"h264", "hevc"}) {
    const std::string output = codec + ".mkv";
    ASSERT_EQ(run(fmt::format("in.mkv {} --plan 1", output)), 0) << said();
    if (codec == "h264") make_journal_released(output);
    ASSERT_EQ(run(fmt::format("in.mkv {} --part 1", output)), 0) << said();
    ASSERT_EQ(run(fmt::format("in.mkv {} --join", output)), 0) << said();
    EXPECT_EQ(probe(output, "codec_name"), codec);
  }
}

TEST_F(Outputs, APartThatCouldNotBeJoinedIsRefusedAtItsStart) {
  put("in.mkv", "-frames:v 4");
  for (const char* step : {"a.mkv --codec hevc --plan 2", "b.mkv --codec hevc10 --plan 2",
                           "b.mkv --codec hevc10 --part 1"}) {
    ASSERT_EQ(run(std::string("in.mkv ") + step), 0) << said();
  }
  fs::rename(folder_ / "b.mkv.part.d/part-1", folder_ / "a.mkv.part.d/part-1");
  EXPECT_EQ(run("in.mkv a.mkv --codec hevc --part 2"), 1);
  EXPECT_THAT(said(), HasSubstr("part-1 was encoded with other settings"));
}

TEST_F(Outputs, NumberedPagesDoNotAffectEachOther) {
  put("in/page_%d.png",
      "-vf \"scale=48:8,format=gray,geq=lum='255*gt(mod(abs(sin(X*12.99+Y*78.23+N*3.7))*43758,1),"
      "0.3)',scale=96:16:flags=neighbor,pad=96:32:0:8:white\"");
  ASSERT_EQ(run("in all --precision fp32", "oasis-tiny"), 0) << said();
  EXPECT_THAT(said(), HasSubstr("--photos"));
  ASSERT_EQ(run("in last --frames 2:3 --precision fp32", "oasis-tiny"), 0) << said();
  EXPECT_TRUE(read_file("all/000003.png") == read_file("last/000001.png"));
  ASSERT_EQ(run("in video --no-photos", "oasis-tiny"), 0) << said();
  EXPECT_THAT(said(), Not(HasSubstr("unrelated")));
}

TEST_F(Outputs, ThePreviewRepeatsTheOptions) {
  put("in.mkv", "-frames:v 1");
  ASSERT_EQ(run("in.mkv --preview --overwrite --filter 'hqdn3d=4, crop=16:16' --no-stabilise "
                "--codec exr --scale=2 --deinterlace"),
            0)
      << said();
  const std::string page = read_file("in.mkv.preview.html");
  const auto begin = page.find('>', page.find("id=\"data\"")) + 1;
  const auto data =
      nlohmann::json::parse(page.substr(begin, page.find("</script>", begin) - begin));
  EXPECT_EQ(data["upscaled"], "in-large/");
  EXPECT_EQ(data["options"],
            nlohmann::json({"--no-stabilise", "--scale", "2", "--deinterlace", "on", "--filter",
                            "hqdn3d=4, crop=16:16", "--codec", "exr", "--threads", "1"}));
}

}  // namespace
}  // namespace oasis::jobs
