// Resolutions that grow, streams that start late, and audio that changes its format.
#include "media/decode/survey.h"

#include <fmt/format.h>

#include <cmath>
#include <fstream>

#include "../media_fixture.h"
#include "media/decode/packet_reader.h"
#include "support/files.h"
#include "support/forked.h"

namespace oasis::media {
namespace {

class SurveyTest : public MediaTest {
 protected:
  std::string concatenate(const std::string& name, const std::vector<std::string>& parts) {
    std::ofstream out(at(name), std::ios::binary);
    for (const auto& part : parts) out << test::read_file(part);
    return at(name);
  }

  /// Writes ten frames of one size, unless the test has already done so.
  std::string part(const std::string& codec, const std::string& container,
                   const std::string& size) {
    const std::string arguments =
        fmt::format("-f lavfi -i testsrc2=d=0.4:s={} -c:v {}", size, codec);
    const std::string name = fmt::format("{}.{}", std::hash<std::string>()(arguments), container);
    return std::filesystem::exists(at(name)) ? at(name) : make(name, arguments);
  }

  /// Concatenates a `part` of each size without re-encoding.
  std::string with_sizes(const std::string& name, const std::string& codec,
                         const std::string& container, const std::vector<std::string>& sizes) {
    std::ofstream list(at("list.txt"));
    for (const std::string& size : sizes) list << "file " << part(codec, container, size) << '\n';
    list.close();
    return make(name, "-f concat -safe 0 -i " + at("list.txt") + " -c copy");
  }

  static ReaderOptions largest() {
    ReaderOptions options;
    options.quiet = options.largest_size = true;
    return options;
  }

  /// The spans in which the first audio stream is audible, in seconds from the first frame.
  static std::vector<double> audible(const std::string& path) {
    constexpr double kRate = 4000;
    const double video = std::stod(probe(path, "packet=pts_time", "-select_streams v:0"));
    const std::string sound = run(test::forked(fmt::format(
        "ffmpeg -nostdin -v error -xerror -copyts -i {} -map 0:a:0 -af 'pan=mono|c0=c0+c1+c2,"
        "aresample=4000:async=1:first_pts=0' -f s8 -",
        path)));
    std::vector<double> edges;
    for (std::size_t i = 0; i < sound.size(); ++i) {
      if (std::abs(static_cast<signed char>(sound[i])) < 4) continue;
      const double time = static_cast<double>(i) / kRate - video;
      if (edges.empty() || time > edges.back() + 0.2) edges.insert(edges.end(), {time, time});
      edges.back() = time;
    }
    return edges;
  }

  static void expect_audible(const std::string& path, const std::vector<double>& expected) {
    const std::vector<double> edges = audible(path);
    ASSERT_EQ(edges.size(), expected.size()) << path;
    for (std::size_t i = 0; i < edges.size(); ++i) EXPECT_NEAR(edges[i], expected[i], 0.08) << path;
  }
};

TEST_F(SurveyTest, FramesOfTheLargestSizeAreNotShrunk) {
  const struct {
    const char *name, *codec, *container;
  } cases[] = {{"a.ts", "libx264", "ts"},
               {"a.mkv", "libx264", "ts"},
               {"a.mp4", "libx264", "ts"},
               {"a.vob", "mpeg2video", "ts"},
               {"b.ts", "libx265 -preset ultrafast", "ts"},
               {"a.webm", "libvpx -cpu-used 8", "webm"},
               {"b.webm", "libvpx-vp9 -deadline realtime", "webm"},
               {"a.avi", "mjpeg", "avi"}};
  for (const auto& test : cases) {
    SCOPED_TRACE(test.name);
    const std::string in =
        with_sizes(test.name, test.codec, test.container, {"96x64", "128x80", "192x128", "96x64"});
    const auto reader = VideoReader::open(in, largest());
    ASSERT_EQ(reader->info().width, 192);
    ASSERT_EQ(reader->info().height, 128);
    Frame frame, expected;
    ASSERT_TRUE(VideoReader::open(part(test.codec, test.container, "192x128"))->next(expected));
    int frames = 0;
    for (; reader->next(frame); ++frames) {
      ASSERT_EQ(frame.width, 192);
      if (frames >= 18 && frame.rgb == expected.rgb) expected.width = 0;
    }
    EXPECT_EQ(expected.width, 0) << "the first large frame is not there as it was";
    EXPECT_GE(frames, 37);  // FFmpeg's MPEG-2 decoder drops a frame at each change
  }
}

TEST_F(SurveyTest, TheSurveyForAnExcerptIncludesThePacketsBeforeIt) {
  const std::string in = with_sizes("a.mkv", "libx264", "ts", {"96x64", "192x128", "96x64"});
  EXPECT_EQ(survey_file(in, *open_input(in), {.first_frame = 25})->width, 192);
}

TEST_F(SurveyTest, FiltersAndPixelShapeFollowTheLargestSize) {
  const std::string in =
      with_sizes("a.ts", "libx264", "ts", {"96x64,setsar=32/27", "192x108", "96x64"});
  ReaderOptions options = largest();
  EXPECT_EQ(VideoReader::open(in, options)->info().sample_aspect, (Rational{1, 1}));
  options.filter = "crop=160:100";
  const auto reader = VideoReader::open(in, options);
  EXPECT_EQ(reader->info().sample_aspect, (Rational{1, 1}));
  int frames = 0;
  for (Frame frame; reader->next(frame); ++frames) ASSERT_EQ(frame.width, 160);
  EXPECT_EQ(frames, 30);
}

TEST_F(SurveyTest, AacThatChangesIsHeardWholeAndInSync) {
  // Each recording is 1 s of video, with audio in its first half.
  const auto recording = [&](const std::string& name, const std::string& audio) {
    return make(name,
                "-f lavfi -i testsrc2=s=32x32:d=1 -f lavfi -i sine=d=0.5:r=48000 -c:v libx264 "
                "-bf 0 -c:a aac " +
                    audio);
  };
  const std::string stereo = recording("2.ts", "-ac 2"), surround = recording("6.ts", "-ac 6");
  const std::string mono = recording("1.ts", "-ac 1 -ar 22050");
  for (const auto& parts :
       {std::vector{stereo, surround, stereo}, std::vector{mono, stereo, surround}}) {
    const std::string in = concatenate("in.ts", parts);
    for (const std::string& out : {at("out.mp4"), at("out.mkv"), at("out.webm")}) {
      std::filesystem::remove(out);
      copy(in, out);
      EXPECT_EQ(probe(out, "stream=sample_rate,channels", "-select_streams a"), "48000,6\n");
      expect_audible(out, {0, 0.5, 1, 1.5, 2, 2.5});
    }
  }
}

TEST_F(SurveyTest, AudioThatStartsLateIsKept) {
  const struct {
    const char *name, *codec;
  } cases[] = {
      {"a.vob", "ac3"}, {"a.mpg", "mp2"}, {"b.vob", "pcm_dvd"}, {"a.ts", "aac"}, {"b.ts", "ac3"}};
  for (const auto& test : cases) {
    SCOPED_TRACE(test.name);
    const std::string in =
        make(test.name, std::string("-f lavfi -i testsrc2=s=96x64:d=24 -itsoffset 10 -f lavfi -i "
                                    "sine=d=2:r=48000 -c:v mpeg2video -q:v 1 -g 1 -c:a ") +
                            test.codec);
    PacketReader packets(in);
    const auto survey = survey_file(in, packets.file());
    EXPECT_EQ(survey->streams->streams[1]->codecpar->sample_rate, 48000);
    for (const std::string& out : {at("out.mkv"), at("out.mp4")}) {
      std::filesystem::remove(out);
      WriterOptions options;
      options.source = in;
      const auto reader = VideoReader::open(in);
      const auto writer = VideoWriter::create(out, options, reader->info(), 96, 64);
      Frame frame;
      for (int i = 0; i < 3 && reader->next(frame); ++i) writer->write(frame);
      writer->finish();
      EXPECT_TRUE(writer->warnings().empty());
      expect_audible(out, {10, 12});
    }
  }
}

TEST_F(SurveyTest, VideoThatStartsLateIsFound) {
  const std::string in =
      make("in.vob",
           "-itsoffset 12 -f lavfi -i testsrc2=s=96x64:d=1 -f lavfi -i "
           "sine=d=30:r=48000 -fps_mode passthrough -c:v mpeg2video -c:a ac3 -b:a 448k");
  copy(in, at("out.mkv"));
  EXPECT_EQ(count_frames(at("out.mkv")), 25);
  expect_audible(at("out.mkv"), {-12, 18});
}

TEST_F(SurveyTest, AttachmentsOfAnyTypeAreKeptOrReported) {
  std::ofstream(at("a.ttf")) << "stands for a font";
  std::string arguments = "-f lavfi -i testsrc2=s=32x32:d=0.2";
  int index = 0;
  for (const char* type : {"font/ttf", "font/otf", "font/collection", "application/pdf"}) {
    arguments += fmt::format(
        " -attach {0} -metadata:s:t:{1} mimetype={2} -metadata:s:t:{1} filename=file{1}",
        at("a.ttf"), index++, type);
  }
  const std::string in = make("in.mkv", arguments);
  copy(in, at("out.mkv"));
  EXPECT_TRUE(writer_warnings_.empty());
  const auto attachments = [](const std::string& path) {
    return probe(path, "stream=extradata_hash:stream_tags=filename,mimetype",
                 "-show_data_hash md5 -select_streams t");
  };
  EXPECT_NE(attachments(in).find("font/otf"), std::string::npos);
  EXPECT_EQ(attachments(at("out.mkv")), attachments(in));
  for (const std::string& out : {at("out.webm"), at("out.mp4")}) {
    copy(in, out);
    ASSERT_EQ(writer_warnings_.size(), 1u) << out;
    EXPECT_NE(writer_warnings_[0].find("attachment file3; an output named .mkv keeps them"),
              std::string::npos)
        << writer_warnings_[0];
  }
}

}  // namespace
}  // namespace oasis::media
