#include <fmt/format.h>

#include <fstream>
#include <sstream>

#include "../media_fixture.h"
#include "oasis/core/error.h"
#include "support/files.h"

// Tests the timestamps of broadcasts, concatenated recordings and long-lasting frames.

namespace oasis::media {
namespace {

class TimelineTest : public MediaTest {
 protected:
  static constexpr const char* kSource =
      "-f lavfi -i testsrc2=s=64x48:r=25:d=1 -f lavfi -i sine=d=1 ";
  static constexpr const char* kCodecs =
      "-c:v libx264 -pix_fmt yuv420p -g 12 -c:a aac -aac_coder fast ";

  /// Writes one second of MPEG-TS whose timestamps start at `seconds`.
  std::string broadcast(const std::string& name, double seconds) {
    return make(name, fmt::format("{}{}-output_ts_offset {} -f mpegts", kSource, kCodecs, seconds));
  }

  std::string join(const std::string& name, const std::vector<std::string>& parts) {
    std::ofstream out(at(name), std::ios::binary);
    for (const auto& part : parts) out << test::read_file(part);
    return at(name);
  }

  static std::vector<double> numbers(const std::string& text) {
    std::vector<double> result;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
      if (!line.empty()) result.push_back(std::stod(line));
    }
    return result;
  }

  /// Returns the sorted presentation times of a stream's packets, in seconds.
  static std::vector<double> times(const std::string& path, const std::string& stream) {
    auto result = numbers(probe(path, "packet=pts_time", "-select_streams " + stream));
    std::sort(result.begin(), result.end());
    return result;
  }

  /// Expects video and audio to span `seconds` without gaps, the earlier of them to start at 0, and
  /// the video to have `av_frames` frames.
  static void expect_one_clock(const std::string& path, double seconds, std::size_t av_frames) {
    const auto video = times(path, "v:0"), sound = times(path, "a:0");
    ASSERT_EQ(video.size(), av_frames) << path;
    ASSERT_FALSE(sound.empty()) << path;
    EXPECT_NEAR(std::min(video.front(), sound.front()), 0, 0.03) << path;
    for (const auto* track : {&video, &sound}) {
      EXPECT_NEAR(track->back() - track->front(), seconds, 0.09) << path;
      for (std::size_t i = 1; i < track->size(); ++i) {
        const double step = (*track)[i] - (*track)[i - 1];
        EXPECT_GT(step, 0.001) << path << " " << i;
        EXPECT_LT(step, 0.09) << path << " " << i;
      }
    }
  }
};

TEST_F(TimelineTest, BroadcastsStartAtZeroAtAnyHour) {
  // The clock of transport streams overflows after 95443.7 seconds.
  for (const double start : {0.0, 40000.0, 95441.8}) {
    const std::string in = broadcast("in.ts", start);
    std::filesystem::remove(at("out.mp4"));
    copy(in, at("out.mp4"));
    expect_one_clock(at("out.mp4"), 0.96, 25);
    const double before = times(in, "v:0").front() - times(in, "a:0").front();
    const double after = times(at("out.mp4"), "v:0").front() - times(at("out.mp4"), "a:0").front();
    EXPECT_NEAR(before, after, 0.001) << start;
    EXPECT_EQ(count_frames(at("out.mp4")), 25) << start;
  }
}

TEST_F(TimelineTest, AJumpOfTheClockCostsNoTime) {
  const std::string a = broadcast("a.ts", 0), c = broadcast("c.ts", 7200);
  const std::string dvd =
      make("a.vob", std::string(kSource) + "-c:v mpeg2video -g 12 -bf 2 -c:a ac3 -f vob");
  const std::string inputs[] = {join("again.ts", {a, a, a}), join("later.ts", {a, c, a}),
                                join("dvd.vob", {dvd, dvd, dvd})};
  for (const std::string& in : inputs) {
    for (const std::string& out : {at("out.mp4"), at("out.mkv")}) {
      WriterOptions options;
      options.overwrite = true;
      const auto reader = copy(in, out, options);
      EXPECT_FALSE(reader->damaged()) << in;
      expect_one_clock(out, 2.98, 75);
    }
  }
}

TEST_F(TimelineTest, APartOfAJoinedRecordingHasItsOwnSound) {
  const std::string a = broadcast("a.ts", 0), c = broadcast("c.ts", 7200);
  const std::string in = join("in.ts", {a, c});
  auto reader = VideoReader::open(in);
  std::vector<std::int64_t> pts;
  for (Frame frame; reader->skip(frame);) pts.push_back(frame.pts);
  ASSERT_EQ(pts.size(), 50u);
  WriterOptions options;
  options.range = PtsRange{pts[20], pts[40]};
  copy(in, at("out.mp4"), options);
  expect_one_clock(at("out.mp4"), 0.76, 20);
}

TEST_F(TimelineTest, APictureThatStandsUnderSoundIsWhole) {
  const std::string slides =
      "-f lavfi -i testsrc2=s=64x48:r=25:d=0.2 -f lavfi -i sine=d=14 "
      "-vf \"setpts='if(eq(N,4),12/TB,N/25/TB)'\" -fps_mode vfr -bf 0 ";
  for (const std::string name : {"in.mkv", "in.ts", "in.mp4"}) {
    // FFmpeg 7 cuts off the last frame with an edit list. Only AAC needs one, so the MP4 uses ALAC.
    const char* const sound = name == "in.mp4" ? "alac -use_editlist 0" : "aac -aac_coder fast";
    const std::string in =
        make(name, fmt::format("{}-c:v libx264 -pix_fmt yuv420p -c:a {}", slides, sound));
    const auto reader = copy(in, at("out.mkv"));
    EXPECT_FALSE(reader->damaged()) << name;
    EXPECT_TRUE(reader->warnings().empty()) << name;
    const auto av_frames = times(at("out.mkv"), "v:0");
    ASSERT_EQ(av_frames.size(), 5u) << name;
    EXPECT_NEAR(av_frames.back() - av_frames.front(), 12, 0.01) << name;
    EXPECT_NEAR(times(at("out.mkv"), "a:0").back(), 14, 0.1) << name;
    std::filesystem::remove(at("out.mkv"));
  }
}

/// Resumes from parts of earlier versions, whose packets kept the input file's timestamps.
TEST_F(TimelineTest, PartsWithStoredTimesGoOn) {
  WriterOptions options;
  const auto write = [&](const std::string& in, const std::string& out, int frames) {
    options.source = in;
    options.parts = out + ".d";
    options.part_frames = 5;
    options.overwrite = true;
    const auto reader = VideoReader::open(in);
    const auto writer = VideoWriter::create(out, options, reader->info(), 64, 48);
    Frame frame;
    for (int i = 0; i < frames && reader->next(frame); ++i) {
      if (i >= writer->frames_kept()) writer->write(frame);
    }
    if (frames >= 25) writer->finish();
    return writer->frames_kept();
  };
  // Converts a part to the old format: sets its version byte, and adds the input's start time to
  // all timestamps.
  const auto age = [&](const std::string& part, std::int64_t start) {
    std::fstream file(part, std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(7).put('2');
    struct {
      std::int64_t pts, dts, duration;
      std::int32_t flags, size;
    } head;
    for (std::streamoff at = 8; file.seekg(at).read(reinterpret_cast<char*>(&head), sizeof head);) {
      if (head.size < 0) break;
      head.pts += start;
      head.dts += start;
      file.seekp(at).write(reinterpret_cast<const char*>(&head), sizeof head);
      at += static_cast<std::streamoff>(sizeof head) + head.size;
    }
  };
  const std::string in = broadcast("in.ts", 40000);
  write(in, at("whole.mp4"), 25);
  write(in, at("out.mp4"), 12);
  const double start = std::stod(probe(in, "format=start_time"));
  for (const char* part : {"/000001.packets", "/000002.packets"}) {
    age(at("out.mp4.d") + part, std::llround(start * 90000));
  }
  EXPECT_EQ(write(in, at("out.mp4"), 25), 10);
  EXPECT_EQ(times(at("out.mp4"), "v:0"), times(at("whole.mp4"), "v:0"));

  // The parts of an excerpt have always counted from its own start.
  options.range = PtsRange{0, 180000};
  write(in, at("excerpt.mp4"), 12);
  for (const char* part : {"/000001.packets", "/000002.packets"}) {
    age(at("excerpt.mp4.d") + part, 0);
  }
  EXPECT_EQ(write(in, at("excerpt.mp4"), 25), 10);
  EXPECT_EQ(times(at("excerpt.mp4"), "v:0"), times(at("whole.mp4"), "v:0"));
  options.range.reset();

  const std::string joined = join("joined.ts", {broadcast("a.ts", 0), in});
  write(joined, at("joined.mp4"), 12);
  age(at("joined.mp4.d") + "/000001.packets", 0);
  try {
    write(joined, at("joined.mp4"), 12);
    FAIL() << "parts with wrong times were taken";
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ExitCode::usage);
    EXPECT_NE(std::string(error.what()).find(" jump, "), std::string::npos);
  }
}

}  // namespace
}  // namespace oasis::media
