// Y4M on standard output, in a named pipe and in a file.
#include <regex>
#include <string>

#include "footage_fixture.h"
#include "support/paths.h"

namespace oasis::jobs {
namespace {

class Y4mOutput : public FootageTest {
 protected:
  /// Runs the manual's Y4M pipeline from in.mp4 to encoded.mkv, with a lossless codec.
  void run_documented_pipeline() const {
    const std::string page = read_file(test::source_dir() + "/docs/video-formats.md");
    const std::size_t begin = page.find('\n', page.find("```sh", page.find("### Y4M output")));
    std::string commands = page.substr(begin, page.find("```", begin) - begin);
    commands.insert(commands.find("encoded.mkv"), "-y -c:v ffv1 ");
    commands.insert(commands.find("| ffmpeg"), "--model bicubic ");
    for (const std::string program : {"oasis-infer ", "ffmpeg "}) {
      commands = std::regex_replace(commands, std::regex(program), test::forked(program));
    }
    ASSERT_EQ(shell(commands), 0) << said();
  }
};

TEST_F(Y4mOutput, APipelineGivesTheFramesOfARunBetweenFiles) {
  const std::string pipeline = test::forked(kFfmpeg + "-i in.mkv -strict -1 -f yuv4mpegpipe - | ") +
                               test::forked(kInfer + "- - | ") +
                               test::forked(kFfmpeg + "-i - -c:v ffv1 piped.mkv");
  for (const std::string format : {"yuv420p", "yuv420p10le", "yuv422p", "yuv444p12le", "gray"}) {
    SCOPED_TRACE(format);
    make_clip("in.mkv",
              "-f lavfi -i testsrc2=s=32x24:r=24000/1001 -frames:v 5 -vf setsar=32/27 "
              "-chroma_sample_location left -c:v ffv1 -pix_fmt " +
                  format);
    ASSERT_EQ(infer("in.mkv file.mkv --codec ffv1 --overwrite"), 0) << said();
    ASSERT_EQ(shell(pipeline), 0) << said();
    EXPECT_EQ(frame_count("piped.mkv"), 5);
    EXPECT_EQ(frame_hashes("piped.mkv"), frame_hashes("file.mkv"));
    EXPECT_EQ(stream_entry("piped.mkv", "pix_fmt"), format);
  }
  EXPECT_EQ(stream_entry("piped.mkv", "r_frame_rate"), "24000/1001");
  EXPECT_EQ(stream_entry("piped.mkv", "sample_aspect_ratio"), "32:27");
}

TEST_F(Y4mOutput, PipesAndFilesGetTheSameBytesAndOneNoteOnAudio) {
  make_clip("in.mp4", "-f lavfi -i testsrc2=s=64x48:d=0.2 -f lavfi -i sine=d=0.2");
  ASSERT_EQ(infer("in.mp4 file.y4m"), 0) << said();
  EXPECT_EQ(times_said("audio"), 1) << said();
  EXPECT_EQ(frame_count("file.y4m"), 5);
  EXPECT_EQ(infer("in.mp4 file.y4m --verify"), 0) << said();
  EXPECT_EQ(infer("in.mp4 file.y4m --verify --frames 0:4"), 1) << said();
  EXPECT_EQ(infer("in.mp4 file.y4m"), 2) << "it exists";

  ASSERT_EQ(infer("in.mp4 - --json report.json > redirected"), 0) << said();
  EXPECT_EQ(times_said("audio"), 1) << said();
  EXPECT_EQ(shell("cmp redirected file.y4m"), 0) << said();
  // The shell opens the pipe too (`3> pipe`), so that cat ends even if the program never opens it.
  ASSERT_EQ(shell("mkfifo pipe; cat pipe > piped & " + kInfer + "in.mp4 pipe 3> pipe; wait"), 0);
  EXPECT_EQ(shell("cmp piped file.y4m"), 0) << said();
  EXPECT_EQ(output_of("ls"), "file.y4m\nin.mp4\npipe\npiped\nredirected\nreport.json\n");
}

TEST_F(Y4mOutput, RgbImagesBecomeYuv) {
  make_clip("in/%d.png", "-f lavfi -i testsrc2=s=32x32 -frames:v 3");
  ASSERT_EQ(infer("in - --fps 12 > out"), 0) << said();
  EXPECT_THAT(read_file("out"), testing::StartsWith("YUV4MPEG2 W128 H128 F12:1 Ip A1:1 C444 "));
  EXPECT_THAT(said(), testing::HasSubstr(":colorspace=bt709"));
  EXPECT_EQ(frame_count("out"), 3);
  EXPECT_THAT(said(), testing::HasSubstr("--filter format=yuv420p\n"));
  ASSERT_EQ(infer("in - --filter format=yuv420p > subsampled"), 0) << said();
  EXPECT_EQ(stream_entry("subsampled", "pix_fmt"), "yuv420p");
  EXPECT_EQ(frame_hashes("subsampled", "-vf extractplanes=y"),
            frame_hashes("out", "-vf extractplanes=y"));
  EXPECT_EQ(infer("in - --filter hflip > flipped"), 2);
}

TEST_F(Y4mOutput, AVariableFrameRateKeepsItsTime) {
  make_screen_recording("in.mp4");
  ASSERT_EQ(infer("in.mp4 out.y4m --scale 1"), 0) << said();
  EXPECT_EQ(times_said("repeated or dropped"), 1) << said();
  ASSERT_EQ(infer("in.mp4 file.mkv --scale 1 --codec ffv1"), 0) << said();
  EXPECT_EQ(frame_count("out.y4m"), 120);
  EXPECT_EQ(frame_hashes("out.y4m"),
            frame_hashes("file.mkv", "-vf fps=10:eof_action=pass -frames:v 120"));
  EXPECT_EQ(infer("in.mp4 out.y4m --verify"), 0) << said();
  ASSERT_EQ(infer("in.mp4 part.y4m --scale 1 --time 3-6"), 0) << said();
  EXPECT_EQ(frame_count("part.y4m"), 30);
}

TEST_F(Y4mOutput, AClosedPipeEndsTheRunQuietly) {
  const std::string endless =
      "ffmpeg -nostdin -v quiet -f lavfi -i testsrc2=s=64x48 -f yuv4mpegpipe -";
  shell(endless + " | { " + kInfer + "- - --quiet; echo $? > code; } | head -c 200000 > start");
  EXPECT_EQ(said(), "");
  EXPECT_EQ(read_file("code"), "0\n");
  EXPECT_EQ(read_file("start").size(), 200000U);
}

TEST_F(Y4mOutput, OptionsThatNeedAnotherOutputAreRefused) {
  make_clip("in.mp4", "-f lavfi -i testsrc2=s=64x48:d=0.2");
  for (const std::string option : {"--resume", "--plan 2", "--part 1", "--join", "--verify",
                                   "--codec h264", "--crf 20", "--encoder-options g=1", "--json"}) {
    EXPECT_EQ(infer("in.mp4 - " + option + " > out"), 2) << option;
    EXPECT_THAT(said(), testing::HasSubstr(option.substr(0, option.find(' '))));
    EXPECT_EQ(read_file("out"), "") << option;
  }
  EXPECT_EQ(infer("in.mp4 out.y4m --resume"), 2);
  EXPECT_EQ(output_of("ls"), "in.mp4\nout\n");
}

TEST_F(Y4mOutput, TheDocumentedPipelineKeepsSyncWhicheverStreamStartsLate) {
  const std::string flash_and_tone =
      "-f lavfi -i \"color=s=16x16:r=25:d=1.4,geq=lum='if(gte(T,1),235,16)':cb=128:cr=128\" "
      "-f lavfi -i \"aevalsrc='gte(t,1)*sin(6000*t)':d=1.4:s=48000\" -fps_mode passthrough -c:v "
      "libx264 -c:a mp2 ";
  const std::string late_video = "-vf trim=start=0.6 -f ", late_audio = "-af atrim=start=0.6 -f ";
  for (const std::string& late : {late_audio + "mpegts", late_video + "mpegts", late_video + "mp4",
                                  late_video + "matroska"}) {
    make_clip("in.mp4", flash_and_tone + late);
    run_documented_pipeline();
    const std::string events = output_of(test::forked(
        "ffmpeg -nostdin -i encoded.mkv -vf blackdetect=d=0.1 -af silencedetect=d=0.1 -f null -"));
    const auto time_of = [&events](const std::string& event) {
      return std::stod(events.substr(events.find(event) + event.size()));
    };
    EXPECT_NEAR(time_of("black_end:"), time_of("silence_end:"), 0.04) << late;
  }
}

TEST_F(Y4mOutput, TheFirstFrameOfALateVideoFillsTheGap) {
  make_clip("in.mp4",
            "-f lavfi -i testsrc2=s=32x32:r=25:d=1 -f lavfi -i sine=d=1 -vf trim=start=0.6 "
            "-fps_mode passthrough");
  ASSERT_EQ(infer("in.mp4 whole.y4m"), 0) << said();
  EXPECT_EQ(frame_count("whole.y4m"), 25);
  EXPECT_EQ(infer("in.mp4 whole.y4m --verify"), 0) << said();
  ASSERT_EQ(infer("in.mp4 part.y4m --frames 0:5"), 0) << said();
  EXPECT_EQ(frame_count("part.y4m"), 5);
}

TEST_F(Y4mOutput, TheDocumentedPipelineKeepsPixelsAndTags) {
  for (const std::string colours :
       {"format=yuv420p",
        "format=yuv420p10le,setparams=colorspace=bt2020nc:color_primaries=bt2020:color_trc="
        "smpte2084",
        "format=yuv420p,setparams=range=pc:colorspace=bt470bg:color_trc=bt470bg -color_range pc"}) {
    SCOPED_TRACE(colours);
    make_clip("in.mp4",
              "-f lavfi -i testsrc2=s=32x32 -frames:v 2 -f matroska -c:v ffv1 -vf " + colours);
    ASSERT_EQ(infer("in.mp4 file.mkv --codec ffv1 --overwrite"), 0) << said();
    run_documented_pipeline();
    EXPECT_EQ(frame_hashes("encoded.mkv"), frame_hashes("file.mkv"));
    for (const char* tag : {"color_range", "color_space", "color_primaries", "color_transfer"}) {
      EXPECT_EQ(stream_entry("encoded.mkv", tag), stream_entry("file.mkv", tag)) << tag;
    }
  }
  EXPECT_THAT(said(), testing::HasSubstr("x265 needs --range full"));
}

}  // namespace
}  // namespace oasis::jobs
