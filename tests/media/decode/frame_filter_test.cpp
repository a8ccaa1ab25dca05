// Tests deinterlacing and user-specified filters.
#include <cmath>

#include "../media_fixture.h"
#include "media/decode/field_kind.h"
#include "media/decode/frame_filter.h"
#include "oasis/core/error.h"
#include "support/error_of.h"

namespace oasis::media {
namespace {

class FrameFilterTest : public MediaTest {
 protected:
  static constexpr const char* kMoving = "-f lavfi -i testsrc2=s=160x96:r=";

  static std::vector<Frame> read(const std::string& path, const ReaderOptions& options = {}) {
    const auto reader = VideoReader::open(path, options);
    std::vector<Frame> frames;
    for (Frame frame; reader->next(frame);) frames.push_back(frame);
    return frames;
  }

  /// Returns the mean absolute difference, or 1 if the sizes differ.
  static double distance(const Frame& a, const Frame& b) {
    if (a.rgb.size() != b.rgb.size()) return 1;
    double sum = 0;
    for (std::size_t i = 0; i < a.rgb.size(); ++i) sum += std::abs(a.rgb[i] - b.rgb[i]);
    return sum / static_cast<double>(a.rgb.size());
  }

  /// Writes a lossless progressive clip, and a copy in fields that is flagged as cameras flag it.
  /// Returns the progressive frames.
  std::vector<Frame> make_fields(const std::string& rate, const std::string& seconds,
                                 const std::string& filters) {
    const std::string source = kMoving + rate + ":d=" + seconds;
    make("whole.mkv", source + " -pix_fmt yuv420p -c:v ffv1");
    make("fields.mpg", source + " -vf " + filters +
                           " -pix_fmt yuv420p -c:v mpeg2video -q:v 1 -flags +ildct+ilme");
    return read(at("whole.mkv"));
  }

  static ReaderOptions automatically() {
    ReaderOptions options;
    options.deinterlace = Deinterlace::automatic;
    return options;
  }

  static ReaderOptions with(const std::string& filter) {
    ReaderOptions options;
    options.filter = filter;
    return options;
  }
};

TEST_F(FrameFilterTest, EachFieldBecomesAFrameOfItsMoment) {
  for (const std::string order : {"top", "bottom"}) {
    const auto whole =
        make_fields("50", "1.2", "tinterlace=interleave_" + order + ",setfield=" + order[0] + "ff");
    const auto reader = VideoReader::open(at("fields.mpg"), automatically());
    EXPECT_EQ(reader->info().frame_rate, (Rational{50, 1}));
    EXPECT_FALSE(reader->info().interlaced);
    const auto frames = read(at("fields.mpg"), automatically());
    ASSERT_EQ(frames.size(), whole.size());
    const double tick = reader->info().time_base.value();
    for (std::size_t i = 2; i + 2 < whole.size(); ++i) {
      const double here = distance(frames[i], whole[i]);
      EXPECT_LT(here, distance(frames[i], whole[i - 1])) << order << i;
      EXPECT_LT(here, distance(frames[i], whole[i + 1])) << order << i;
      const std::int64_t passed = frames[i].pts - frames[i - 1].pts;
      EXPECT_NEAR(static_cast<double>(passed) * tick, 0.02, 1e-4);
    }
    EXPECT_NEAR(static_cast<double>(frames.back().duration) * tick, 0.02, 1e-4);
  }
}

TEST_F(FrameFilterTest, AFilmInFieldsComesBackAsItsFrames) {
  const auto whole = make_fields("24000/1001", "4", "telecine,setfield=tff");
  const auto reader = VideoReader::open(at("fields.mpg"), automatically());
  EXPECT_NEAR(reader->info().frame_rate.value(), 23.976, 0.001);
  const auto frames = read(at("fields.mpg"), automatically());
  ASSERT_NEAR(static_cast<double>(frames.size()), static_cast<double>(whole.size()), 1);
  for (std::size_t i = 0; i + 4 < whole.size(); ++i) {
    EXPECT_LT(distance(frames[i], whole[i]), 0.01) << i;
  }
}

TEST_F(FrameFilterTest, WholePicturesStayThoughTheFileCallsThemInterlaced) {
  make_fields("25", "1.6", "gblur=3,setfield=tff");
  EXPECT_TRUE(VideoReader::open(at("fields.mpg"))->info().interlaced);
  EXPECT_EQ(sample_fields(at("fields.mpg"), /*marked=*/true).kind, FieldKind::whole);
  const auto frames = read(at("fields.mpg"), automatically());
  const auto stored = read(at("fields.mpg"));
  ASSERT_EQ(frames.size(), stored.size());
  for (std::size_t i = 0; i < frames.size(); ++i) EXPECT_EQ(frames[i].rgb, stored[i].rgb) << i;
}

TEST_F(FrameFilterTest, FieldsWithoutAMarkAreFoundWhenAskedFor) {
  const std::string source = std::string(kMoving) + "50:d=1.2";
  make("unmarked.mkv", source + " -vf tinterlace=interleave_bottom,setfield=prog -c:v ffv1");
  EXPECT_EQ(read(at("unmarked.mkv"), automatically()).size(), 30u);
  ReaderOptions options;
  options.deinterlace = Deinterlace::on;
  EXPECT_EQ(read(at("unmarked.mkv"), options).size(), 60u);
}

TEST_F(FrameFilterTest, FiltersSeeUprightPictures) {
  make("plain.mp4", std::string(kMoving) + "25 -frames:v 5 -pix_fmt yuv444p -c:v libx264");
  // The first command is for FFmpeg 6 and later, the second for older versions.
  const std::string ffmpeg = test::forked("ffmpeg -y ");
  shell(ffmpeg + "-display_rotation 90 -i plain.mp4 -c copy turned.mp4 || " + ffmpeg +
        "-i plain.mp4 -c copy -metadata:s:v rotate=270 turned.mp4");
  const auto upright = read(at("turned.mp4"));
  ASSERT_EQ(upright[0].height, 160);
  const auto reader = VideoReader::open(at("turned.mp4"), with("crop=96:32:0:128"));
  EXPECT_EQ(reader->info().width, 96);
  EXPECT_EQ(reader->info().height, 32);
  const auto cropped = read(at("turned.mp4"), with("crop=96:32:0:128"));
  ASSERT_EQ(cropped.size(), upright.size());
  const auto begin = upright[2].rgb.begin() + 128L * 96;
  EXPECT_TRUE(std::equal(begin, begin + 32L * 96, cropped[2].rgb.begin()));
}

TEST_F(FrameFilterTest, SeveralInputsCanBeJoined) {
  make("plain.mkv", std::string(kMoving) + "25 -frames:v 5 -pix_fmt yuv420p -c:v ffv1");
  const auto frames = read(at("plain.mkv"), with("color=white:s=16x16:r=25[logo];"
                                                 "[in][logo]overlay=eof_action=repeat:shortest=1"));
  ASSERT_EQ(frames.size(), 5u);
  EXPECT_NEAR(frames[3].plane(0)[8 * 160 + 8], 1, 0.01);
}

TEST_F(FrameFilterTest, NamesTheFilterThatFFmpegDoesNotKnow) {
  const std::string clip = make("plain.mkv", std::string(kMoving) + "25 -frames:v 2 -c:v ffv1");
  const auto message = [&](const std::string& filter) -> std::string {
    return test::error_of(ExitCode::usage, [&] { VideoReader::open(clip, with(filter)); });
  };
  EXPECT_NE(message("crop=64:64,yadiff").find("'yadiff'"), std::string::npos);
  EXPECT_NE(message("crop=size=64").find("size"), std::string::npos);
  EXPECT_NE(message("split").find("rejects the filters"), std::string::npos);
  EXPECT_NE(message("select=0").find("no frame"), std::string::npos);
}

TEST_F(FrameFilterTest, ARestartDiscardsFramesFromBeforeAChangeOfSize) {
  FrameFilter filter("null", {{1, 25}, {25, 1}, {1, 1}});
  const FrameHandle frame = new_frame();
  for (const int side : {16, 32}) {
    frame->format = AV_PIX_FMT_GRAY8;
    frame->width = frame->height = side;
    frame->best_effort_timestamp = side;
    ASSERT_EQ(av_frame_get_buffer(frame.get(), 0), 0);
    filter.push(frame.get());
  }
  filter.restart();
  EXPECT_FALSE(filter.pull(*frame));
}

TEST_F(FrameFilterTest, CaptionsKeepTheirPace) {
  make("plain.mkv", std::string(kMoving) + "30 -frames:v 30 -c:v ffv1");
  auto reader = VideoReader::open(at("plain.mkv"));
  auto writer = VideoWriter::create(at("captions.mp4"), {}, reader->info(), 160, 96);
  std::vector<std::uint8_t> sent;
  int frames = 0;
  for (Frame frame; reader->next(frame); ++frames) {
    for (int group = 0; group < 20; ++group) {
      const auto letter = static_cast<std::uint8_t>(0x20 + (frames * 20 + group) % 90);
      frame.captions.insert(frame.captions.end(), {0xfc, letter, 0x80});
    }
    sent.insert(sent.end(), frame.captions.begin(), frame.captions.end());
    writer->write(frame);
  }
  writer->finish();
  for (const std::string rate : {"60", "24"}) {
    std::vector<std::uint8_t> got;
    for (const Frame& frame : read(at("captions.mp4"), with("fps=" + rate))) {
      EXPECT_LE(frame.captions.size(), 3u * 31);
      got.insert(got.end(), frame.captions.begin(), frame.captions.end());
    }
    ASSERT_GE(got.size(), sent.size() * 9 / 10) << rate;
    EXPECT_TRUE(std::equal(got.begin(), got.end(), sent.begin())) << rate;
  }
}

TEST_F(FrameFilterTest, APartOfFilteredVideoHasItsSound) {
  make("fields.mkv", std::string(kMoving) +
                         "50 -f lavfi -i sine -t 4 -vf tinterlace=interleave_top,setfield=tff "
                         "-c:v mpeg2video -q:v 2 -flags +ildct+ilme -c:a pcm_s16le");
  const auto reader = VideoReader::open(at("fields.mkv"), automatically());
  WriterOptions options;
  options.source = at("fields.mkv");
  const std::int64_t second = std::llround(1 / reader->info().time_base.value());
  options.range = PtsRange{second, 3 * second};
  auto writer = VideoWriter::create(at("part.mkv"), options, reader->info(), 160, 96);
  for (Frame frame; reader->next(frame);) {
    if (frame.pts >= second && frame.pts < 3 * second) writer->write(frame);
  }
  writer->finish();
  EXPECT_EQ(count_frames(at("part.mkv")), 100);
  EXPECT_NEAR(std::stod(probe(at("part.mkv"), "format=duration")), 2, 0.05);
}

TEST_F(FrameFilterTest, TheFpsFilterKeepsTheLastFrameForItsWholeDuration) {
  const std::string source = std::string(kMoving) + "25 -frames:v ";
  EXPECT_EQ(read(make("ten.mp4", source + "10"), with("fps=25")).size(), 10U);
  EXPECT_EQ(read(make("one.mkv", source + "1"), with("fps=50")).size(), 2U);
  EXPECT_EQ(read(make("held.gif", source + "2 -final_delay 100"), with("fps=25")).size(), 26U);
  EXPECT_EQ(read(make("untimed.h264", source + "10"), with("fps=50")).size(), 20U);
}

}  // namespace
}  // namespace oasis::media
