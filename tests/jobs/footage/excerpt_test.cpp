// Tests the audio of --frames, and the jobs in which release 0.9.0 numbered frames differently.
#include <nlohmann/json.hpp>
#include <string>

#include "footage_fixture.h"
#include "media/av_handles.h"

namespace oasis::jobs {
namespace {

class Excerpt : public FootageTest {
 protected:
  /// Plans a job with the journal of release 0.9.0. `parts` are the bounds of its frames.
  void plan_as_released(const std::string& job, const std::string& parts) const {
    ASSERT_EQ(infer(job + "--plan 1"), 0) << said();
    auto journal = nlohmann::json::parse(read_file("out.mkv.part.d/journal.json"));
    journal["settled"].at("reader") = "3";
    journal["settled"].at("film parts") = parts;
    write_file("out.mkv.part.d/journal.json", journal.dump());
  }
};

TEST_F(Excerpt, TheAudioEndsWithTheLastFrameIfTheHeaderHidesAVariableRate) {
  make_clip("in.mkv",
            "-f lavfi -i testsrc2=s=32x32:d=6 -f lavfi -i sine=r=48000:d=6 -c:v libx264 -c:a aac "
            "-vf \"select='lt(t,2)+not(mod(n,2))'\" -fps_mode vfr");
  const std::string options = " --scale 1 --frames 50:75";
  ASSERT_EQ(infer("in.mkv out.mp4" + options), 0) << said();
  EXPECT_NEAR(std::stod(stream_entry("out.mp4", "duration", "a")), 2, 0.05);
  EXPECT_EQ(infer("in.mkv out.mp4 --verify" + options), 0) << said();

  make_clip("short.mp4", "-i out.mp4 -t 1 -i out.mp4 -map 0:v -map 1:a -c copy");
  EXPECT_EQ(infer("in.mkv short.mp4 --verify" + options), 1) << said();
  EXPECT_THAT(said(), testing::HasSubstr("its audio (stream 1) ends at"));
}

TEST_F(Excerpt, AnOlderJobKeepsTheFramesThatAnEditListCutsOff) {
  make_clip("whole.webm", "-f lavfi -i testsrc2=s=32x32:d=1 -c:v libaom-av1 -cpu-used 8");
  make_clip("in.mp4", "-ss 0.4 -i whole.webm -c copy");
  // Newer versions of FFmpeg never returned those frames.
  const int released = std::stoi(output_of(test::forked(
      "ffprobe -v quiet -count_frames -of csv=p=0 -show_entries stream=nb_read_frames in.mp4")));
  const bool returns_cut_frames = avcodec_version() < AV_VERSION_INT(61, 19, 100);
  ASSERT_EQ(released, returns_cut_frames ? 25 : 15);
  const std::string job = "in.mp4 out.mkv --scale 1 --codec ffv1 ";
  plan_as_released(job, "0 " + std::to_string(released));
  ASSERT_EQ(infer(job + "--part 1"), 0) << said();
  EXPECT_EQ(times_said("edit list cuts off"), returns_cut_frames ? 1 : 0) << said();
  ASSERT_EQ(infer(job + "--join"), 0) << said();
  EXPECT_EQ(frame_count("out.mkv"), released);

  ASSERT_EQ(infer(job + "--resume --overwrite"), 0) << said();
  EXPECT_EQ(times_said("warning"), 0) << said();
  EXPECT_EQ(frame_count("out.mkv"), 15);
}

TEST_F(Excerpt, AnOlderJobWarnsIfItsSeekMayHaveMiscounted) {
  make_clip("whole.mkv",
            "-f lavfi -i testsrc2=s=64x64:d=4 -g 15 -c:v libx265 -preset ultrafast "
            "-x265-params log-level=none");
  make_clip("inside.mkv", "-i whole.mkv -ss 0.2 -c copy -copyinkf");
  for (const std::string input : {"whole.mkv", "inside.mkv"}) {
    const std::string job = input + " out.mkv --scale 1 --codec ffv1 --frames 60:62 ";
    plan_as_released(job, "0 2");
    infer(job + "--part 1");
    EXPECT_EQ(times_said("may have miscounted"), input == "inside.mkv" ? 1 : 0) << said();
    EXPECT_TRUE(exists(folder_ / "out.mkv.part.d/part-1/whole")) << said();
    remove_all(folder_ / "out.mkv.part.d");
  }
}

TEST_F(Excerpt, CrfWarnsWhereItHasNoEffect) {
  make_clip("in.mkv", "-f lavfi -i testsrc2=s=32x32:d=0.2");
  const auto warnings = [&](const std::string& output) {
    EXPECT_EQ(infer("in.mkv --scale 1 --frames 0:1 --overwrite " + output), 0) << said();
    return times_said("--crf has no effect");
  };
  for (const std::string output : {"a.mov --codec prores", "a.mkv --codec ffv1", "frames"}) {
    EXPECT_EQ(warnings(output + " --crf 20"), 1) << output;
  }
  for (const std::string output : {"a.mov --codec prores", "a.mp4 --crf 20", "a.jpg --crf 20"}) {
    EXPECT_EQ(warnings(output), 0) << output;
  }
}

}  // namespace
}  // namespace oasis::jobs
