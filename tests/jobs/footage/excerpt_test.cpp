// Tests the audio of --frames, and the jobs in which release 0.9.0 numbered frames differently.
#include <nlohmann/json.hpp>
#include <string>

#include "footage_fixture.h"
#include "media/av_handles.h"
#include "media/decode/packet_reader.h"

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

  /// Returns the second at which the packets of a kind of stream end.
  double end_of(const std::string& file, AVMediaType kind) const {
    media::PacketReader reader(folder_ / file);
    double end = 0;
    reader.for_each_packet([&](const AVPacket& packet) {
      const AVStream& stream = *reader.file().streams[packet.stream_index];
      if (stream.codecpar->codec_type != kind || packet.size <= 2) return;  // MP4 pads subtitles.
      end = std::max(end,
                     static_cast<double>(packet.pts + packet.duration) * av_q2d(stream.time_base));
    });
    return end;
  }

  /// Counts the frames that the linked FFmpeg's decoder returns.
  int decoded_frames(const std::string& file) const {
    media::PacketReader reader(folder_ / file);
    const media::CodecHandle decoder = media::decoder_for(*reader.file().streams[0]);
    const media::FrameHandle frame = media::new_frame();
    int count = 0;
    const auto decode = [&](const AVPacket* packet) {
      avcodec_send_packet(decoder.get(), packet);
      while (avcodec_receive_frame(decoder.get(), frame.get()) == 0) ++count;
    };
    reader.for_each_packet([&](const AVPacket& packet) { decode(&packet); });
    decode(nullptr);
    return count;
  }

  /// Writes 8 s of MJPEG with audio, whose frames 50 to 74 cannot be decoded.
  void make_damaged_capture(const std::string& name) const {
    make_clip(name,
              "-f lavfi -i testsrc2=s=64x64:d=8 -f lavfi -i sine=d=8:r=48000 -c:a pcm_s16le "
              "-c:v mjpeg -bsf:v \"noise=amount='between(n,50,74)'\"");
  }

  /// Writes FFV1 whose frames 75 to 124 are interlaced, with audio, a subtitle and two chapters.
  void make_tape(const std::string& name) const {
    const std::string codec = " -c:v ffv1 -level 3 -g 1";
    make_clip("film.nut", "-f lavfi -i testsrc2=s=64x64:d=3 -vf setfield=prog" + codec);
    make_clip("fields.nut", "-f lavfi -i testsrc2=s=64x64:d=2:r=50 -vf interlace" + codec);
    write_file("list", "file film.nut\nfile fields.nut\nfile film.nut\n");
    write_file("a.srt", "1\n00:00:02,500 --> 00:00:08,000\nlasting\n");
    write_file("chapters.txt",
               ";FFMETADATA1\n[CHAPTER]\nTIMEBASE=1/10\nSTART=0\nEND=55\ntitle=first\n"
               "[CHAPTER]\nTIMEBASE=1/10\nSTART=55\nEND=80\ntitle=second\n");
    make_clip("joined.mkv", "-f concat -i list -c copy");
    make_clip(name,
              "-i joined.mkv -f lavfi -i sine=d=8:r=48000 -i a.srt -i chapters.txt -c:v copy "
              "-c:a aac -aac_coder fast -bsf:v setts=ts=N*40");
  }
};

TEST_F(Excerpt, AllStreamsEndWithTheLastFrameOfAnInterlacedSection) {
  make_tape("tape.mkv");
  for (const std::string output : {"out.mkv", "out.mp4"}) {
    const std::string job = "tape.mkv " + output + " --scale 1 --frames 50:160";
    ASSERT_EQ(infer(job), 0) << said();
    const double end = end_of(output, AVMEDIA_TYPE_VIDEO);
    EXPECT_NEAR(end, 2.7, 0.1) << output;
    EXPECT_NEAR(end_of(output, AVMEDIA_TYPE_AUDIO), end, 0.05) << output;
    EXPECT_NEAR(end_of(output, AVMEDIA_TYPE_SUBTITLE), end, 0.05) << output;
    const std::string chapters = output_of(test::forked(
        "ffprobe -v error -of csv=p=0 -show_entries chapter=end_time:chapter_tags " + output));
    EXPECT_NEAR(std::stod(chapters), end, 0.05) << output;
    EXPECT_THAT(chapters, testing::EndsWith(",first\n"));
    EXPECT_EQ(infer(job + " --verify"), 0) << said();
  }
}

TEST_F(Excerpt, UndecodableFramesDoNotMoveTheEndOfTheAudioAlsoInParts) {
  make_damaged_capture("in.avi");
  const std::string options = " --scale 1 --codec ffv1 --frames 25:100 ";
  infer("in.avi out.mkv" + options);
  for (const char* step : {"--plan 2", "--part 2", "--part 1", "--join"}) {
    infer("in.avi joined.mkv" + options + step);
  }
  for (const char* output : {"out.mkv", "joined.mkv"}) {
    EXPECT_NEAR(end_of(output, AVMEDIA_TYPE_VIDEO), 4, 0.01) << output;
    EXPECT_NEAR(end_of(output, AVMEDIA_TYPE_AUDIO), 4, 0.03) << output;
  }
  EXPECT_EQ(infer("in.avi out.mkv --verify" + options), 0) << said();
  make_clip("short.mkv", "-i out.mkv -t 3 -i out.mkv -map 0:v -map 1:a -c copy");
  EXPECT_EQ(infer("in.avi short.mkv --verify" + options), 1) << said();

  // Damage right after the range neither lengthens nor fails the excerpt.
  ASSERT_EQ(infer("in.avi before.mkv --scale 1 --codec ffv1 --frames 25:50"), 0) << said();
  EXPECT_EQ(times_said("warning"), 0) << said();
  EXPECT_NEAR(end_of("before.mkv", AVMEDIA_TYPE_AUDIO), 1, 0.03);
}

TEST_F(Excerpt, TheLastFrameAndItsAudioLastUntilTheNextFrameOrTheEndOfTheVideo) {
  make_screen_recording("in.mkv");
  for (const auto& [range, seconds] : {std::pair("5:10", 7.5), {"5:9", 0.4}, {"40:999", 1.0}}) {
    const std::string job = "in.mkv out.mp4 --scale 1 --frames " + std::string(range);
    ASSERT_EQ(infer(job + " --overwrite"), 0) << said();
    EXPECT_NEAR(std::stod(stream_entry("out.mp4", "duration")), seconds, 0.01) << range;
    EXPECT_NEAR(end_of("out.mp4", AVMEDIA_TYPE_AUDIO), seconds, 0.13) << range;  // one packet
    EXPECT_EQ(infer(job + " --verify"), 0) << said();
  }
}

TEST_F(Excerpt, TheAudioEndsWithTheLastFrameIfTheHeaderHidesAVariableRate) {
  make_clip("in.mkv",
            "-f lavfi -i testsrc2=s=32x32:d=6 -f lavfi -i sine=r=48000:d=6 -c:v libx264 -c:a aac "
            "-aac_coder fast -vf \"select='lt(t,2)+not(mod(n,2))'\" -fps_mode vfr");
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
  const int released = decoded_frames("in.mp4");
  ASSERT_THAT(released, testing::AnyOf(15, 25));
  const std::string job = "in.mp4 out.mkv --scale 1 --codec ffv1 ";
  plan_as_released(job, "0 " + std::to_string(released));
  ASSERT_EQ(infer(job + "--part 1"), 0) << said();
  ASSERT_EQ(infer(job + "--join"), 0) << said();
  EXPECT_EQ(frame_count("out.mkv"), released);

  ASSERT_EQ(infer(job + "--resume --overwrite"), 0) << said();
  EXPECT_EQ(times_said("warning"), 0) << said();
  EXPECT_EQ(frame_count("out.mkv"), 15);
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
