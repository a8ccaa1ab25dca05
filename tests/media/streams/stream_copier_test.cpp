#include <gmock/gmock.h>

#include <cmath>
#include <fstream>
#include <utility>

#include "../media_fixture.h"
#include "support/files.h"
#include "support/forked.h"

// Tests how a source's other streams, cover art, captions and metadata are copied.

namespace oasis::media {
namespace {

constexpr const char* kPicture = "-f lavfi -i testsrc2=s=64x48:r=25:d=1 ";

class StreamCopierTest : public MediaTest {
 protected:
  /// Writes one second of video whose audio is silent for the first half.
  std::string with_sound(const std::string& name, const std::string& codec) {
    return make(name,
                "-f lavfi -i testsrc2=s=16x16:r=25:d=1 "
                "-f lavfi -i \"aevalsrc='if(gt(t,0.5),sin(2764*t)/2,0)':s=48000:d=1\" "
                "-c:v mpeg4 -c:a " +
                    codec);
  }

  /// Returns the time from the first frame until the audio becomes loud, in seconds.
  static double onset(const std::string& path) {
    const std::string text =
        run(test::forked("ffmpeg -nostdin -v error -copyts -i ") + path +
            " -map 0:a:0 -af silencedetect=n=-20dB:d=0.2,ametadata=print:key=lavfi.silence_end"
            ":file=- -f null -");
    const std::string key = "silence_end=";
    const std::size_t found = text.find(key);
    if (found == std::string::npos) return -1;
    return std::stod(text.substr(found + key.size())) -
           number(path, "packet=pts_time", "-select_streams v:0 -read_intervals %+#1");
  }

  /// Returns the time at which a file ends. Audio may start before 0, and that part is not played.
  static double end(const std::string& path) {
    // Matroska's duration includes the part before 0, but the start time in newer FFmpeg does not.
    const std::string start =
        path.ends_with(".mkv")
            ? probe(path, "packet=pts_time", "-select_streams a:0 -read_intervals %+#1")
            : probe(path, "format=start_time");
    return number(path, "format=duration") + (start.starts_with('-') ? std::stod(start) : 0);
  }

  static std::string codecs(const std::string& path, const std::string& streams) {
    return probe(path, "stream=codec_name", "-select_streams " + streams);
  }
  static int packets(const std::string& path, const std::string& stream) {
    return std::stoi(
        "0" + probe(path, "stream=nb_read_packets", "-count_packets -select_streams " + stream));
  }
  static double number(const std::string& path, const std::string& entry,
                       const std::string& more = "") {
    return std::stod("0" + probe(path, entry, more));
  }
};

TEST_F(StreamCopierTest, SoundIsKeptOrCodedForTheContainer) {
  const struct {
    // A null `result` means that the output codec depends on the FFmpeg version.
    const char *name, *codec, *output, *result;
  } cases[] = {
      {"a.wmv", "wmav2", "mkv", "wmav2"},         {"a.wmv", "wmav2", "mp4", "aac"},
      {"a.wmv", "wmav2", "webm", "opus"},         {"a.avi", "adpcm_ms", "mkv", "adpcm_ms"},
      {"a.avi", "adpcm_ms", "mov", nullptr},      {"a.mkv", "flac", "mov", "aac"},
      {"a.mkv", "flac", "mp4", "flac"},           {"a.mkv", "libopus", "mov", "aac"},
      {"a.mkv", "libopus", "webm", "opus"},       {"a.mkv", "pcm_s16le", "mp4", nullptr},
      {"a.mkv", "pcm_s16le", "mov", "pcm_s16le"}, {"a.mkv", "libmp3lame -ar 11025", "mp4", "aac"},
  };
  std::string codec;
  double source_onset = 0, source_end = 0;
  for (const auto& test : cases) {
    const std::string in = at(test.name);
    if (std::exchange(codec, test.codec) != test.codec) {
      source_onset = onset(with_sound(test.name, codec));
      source_end = end(in);
    }
    const std::string out = at(std::string("out.") + test.output);
    WriterOptions options;
    options.overwrite = true;
    copy(in, out, options);
    const std::string what = std::string(test.codec) + " to " + test.output;
    EXPECT_TRUE(writer_warnings_.empty()) << what;
    if (test.result != nullptr) {
      EXPECT_EQ(codecs(out, "a"), std::string(test.result) + "\n") << what;
    }
    EXPECT_NEAR(onset(out), source_onset, 0.01) << what;
    EXPECT_NEAR(end(out), source_end, 0.08) << what;
  }
}

TEST_F(StreamCopierTest, TextBecomesTheContainersOwn) {
  std::ofstream(at("s.srt")) << "1\n00:00:00,200 --> 00:00:00,600\nHello <i>you</i>\n\n"
                                "2\n00:00:00,700 --> 00:00:00,900\nBye\n";
  const std::string source = std::string(kPicture) + "-i " + at("s.srt") + " -c:v mpeg4 -c:s ";
  const auto text = [](const std::string& path) {
    return run(test::forked("ffmpeg -nostdin -v error -i ") + path + " -map 0:s:0 -f srt -");
  };
  for (const std::string& in : {make("a.mkv", source + "srt"), make("a.mp4", source + "mov_text"),
                                make("b.mkv", source + "ass")}) {
    for (const auto& [output, codec] :
         {std::pair("mp4", "mov_text"), std::pair("webm", "webvtt"), std::pair("mkv", "")}) {
      const std::string out = at(std::string("out.") + output);
      WriterOptions options;
      options.overwrite = true;
      copy(in, out, options);
      EXPECT_TRUE(writer_warnings_.empty()) << in << " " << output;
      if (*codec != '\0') {
        EXPECT_EQ(codecs(out, "s"), std::string(codec) + "\n");
      }
      const std::string shown = text(out);
      EXPECT_NE(shown.find("00:00:00,200 --> 00:00:00,600\n"), std::string::npos) << shown;
      EXPECT_NE(shown.find("Hello <i>you</i>\n"), std::string::npos) << shown;
      EXPECT_NE(shown.find("00:00:00,700 --> 00:00:00,900\nBye\n"), std::string::npos) << shown;
    }
  }
}

TEST_F(StreamCopierTest, WhatIsLostIsToldWithAContainerThatHoldsIt) {
  std::ofstream(at("font.ttf")) << "no real font";
  const std::string in =
      make("in.mkv", std::string(kPicture) + "-c:v mpeg4 -attach " + at("font.ttf") +
                         " -metadata:s:t mimetype=application/x-truetype-font");
  copy(in, at("out.mp4"));
  ASSERT_EQ(writer_warnings_.size(), 1u);
  EXPECT_NE(writer_warnings_[0].find("ttf"), std::string::npos) << writer_warnings_[0];
  EXPECT_NE(writer_warnings_[0].find("an output named .mkv keeps them"), std::string::npos);
  copy(in, at("out.mkv"));
  EXPECT_TRUE(writer_warnings_.empty());
  EXPECT_EQ(codecs(at("out.mkv"), "t"), "ttf\n");
}

TEST_F(StreamCopierTest, CoverPicturesStayCovers) {
  const std::string cover = make("cover.jpg", "-f lavfi -i testsrc2=s=32x40 -frames:v 1");
  const std::string inputs[] = {
      make("a.mp4", std::string(kPicture) + "-i " + cover +
                        " -map 0 -map 1 -c:v:0 mpeg4 -c:v:1 copy -disposition:v:1 attached_pic"),
      make("a.mkv", std::string(kPicture) + "-c:v mpeg4 -attach " + cover +
                        " -metadata:s:t mimetype=image/jpeg -metadata:s:t filename=cover.jpg")};
  const auto av_frame = [](const std::string& path) {
    return run(test::forked("ffmpeg -nostdin -v error -i ") + path +
               " -map 0:v:1 -c copy -f md5 -");
  };
  for (const std::string& in : inputs) {
    for (const std::string& out : {at("out.mp4"), at("out.mkv")}) {
      WriterOptions options;
      options.overwrite = true;
      copy(in, out, options);
      EXPECT_TRUE(writer_warnings_.empty());
      EXPECT_EQ(probe(out, "stream_disposition=attached_pic", "-select_streams v"), "0\n1\n");
      EXPECT_EQ(av_frame(out), av_frame(in)) << in << " " << out;
      EXPECT_EQ(count_frames(out), 25);
    }
  }
  copy(inputs[0], at("out.mov"));
  ASSERT_EQ(writer_warnings_.size(), 1u);
  EXPECT_NE(writer_warnings_[0].find("cover art"), std::string::npos) << writer_warnings_[0];
}

TEST_F(StreamCopierTest, DvdNavigationIsDroppedWithoutAWarning) {
  const std::string in = make("dvd.vob",
                              "-f lavfi -i testsrc2=size=64x48:duration=0.4 -f lavfi -i "
                              "sine=duration=0.4:r=48000 -c:v mpeg2video -c:a ac3 -f dvd");
  ASSERT_NE(codecs(in, "d").find("dvd_nav_packet"), std::string::npos);
  copy(in, at("out.mkv"));
  EXPECT_TRUE(writer_warnings_.empty()) << writer_warnings_.front();
  EXPECT_EQ(codecs(at("out.mkv"), "a"), "ac3\n");
}

TEST_F(StreamCopierTest, ClosedCaptionsStayOnTheirPictures) {
  VideoInfo info;
  info.width = 64;
  info.height = 48;
  Frame frame;
  frame.resize(64, 48);
  const auto writer = VideoWriter::create(at("in.mp4"), {}, info, 64, 48);
  for (int i = 0; i < 10; ++i) {
    frame.pts = i;
    frame.duration = 1;
    frame.captions.clear();
    // Every second frame carries a pair of line 21 (CEA-608) caption characters.
    if (i % 2 == 1) frame.captions = {0xfc, static_cast<std::uint8_t>(0x41 + i), 0x80};
    writer->write(frame);
  }
  writer->finish();
  EXPECT_TRUE(writer->warnings().empty());

  copy(at("in.mp4"), at("out.mkv"));
  EXPECT_TRUE(writer_warnings_.empty());
  const auto reader = VideoReader::open(at("out.mkv"));
  for (int i = 0; i < 10; ++i) {
    ASSERT_TRUE(reader->next(frame));
    ASSERT_EQ(frame.captions.size(), i % 2 == 1 ? 3u : 0u) << i;
    if (i % 2 == 1) {
      EXPECT_EQ(frame.captions[1], 0x41 + i);
    }
  }

  WriterOptions options;
  options.codec = "ffv1";
  copy(at("in.mp4"), at("lossless.mkv"), options);
  ASSERT_EQ(writer_warnings_.size(), 1u);
  EXPECT_NE(writer_warnings_[0].find("--codec h264"), std::string::npos);
}

TEST_F(StreamCopierTest, PhonesNotesAreKept) {
  const std::string in =
      make("in.mov", std::string(kPicture) +
                         "-c:v mpeg4 -movflags use_metadata_tags -metadata title=Walk -metadata "
                         "com.apple.quicktime.location.ISO6709=+47.0000+008.0000/ -metadata "
                         "com.apple.quicktime.creationdate=2024-05-01T12:00:00+0200");
  for (const std::string& out : {at("out.mp4"), at("out.mov"), at("out.mkv")}) {
    copy(in, out);
    const std::string kept = probe(out, "format_tags");
    for (const char* text : {"+47.0000+008.0000/", "2024-05-01T12:00:00+0200", "Walk"}) {
      EXPECT_NE(kept.find(text), std::string::npos) << out << ": " << kept;
    }
  }
}

TEST_F(StreamCopierTest, CustomTagsAreKeptWithoutATitle) {
  for (const std::string type : {"mp4", "mkv"}) {
    const std::string in =
        make("in." + type, std::string(kPicture) +
                               "-c:v mpeg4 -movflags use_metadata_tags -metadata artist=Walk "
                               "-metadata workflow=nodes -metadata major_brand=old");
    for (const std::string& out : {at(type + ".mp4"), at(type + ".mov")}) {
      copy(in, out);
      const std::string kept = probe(out, "format_tags=artist,workflow,major_brand");
      EXPECT_NE(kept.find("Walk"), std::string::npos) << out << ": " << kept;
      EXPECT_NE(kept.find("nodes"), std::string::npos) << out << ": " << kept;
      EXPECT_EQ(kept.find("old"), std::string::npos) << out << ": " << kept;
    }
  }
}

TEST_F(StreamCopierTest, ATitleIsKeptInsteadOfCustomTagsWithAWarning) {
  const std::string in = make("in.mkv", std::string(kPicture) +
                                            "-c:v mpeg4 -metadata title=Walk -metadata imdb=tt1 "
                                            "-metadata purl=address");
  for (const std::string& out : {at("out.mp4"), at("out.mov")}) {
    testing::internal::CaptureStderr();
    copy(in, out);
    const std::string said = testing::internal::GetCapturedStderr();
    EXPECT_THAT(said, testing::ContainsRegex(
                          "beside a title, so they are dropped: (IMDB, PURL|PURL, IMDB);"));
    EXPECT_NE(test::read_file(out).find("\251nam"), std::string::npos) << out;
  }
}

TEST_F(StreamCopierTest, TagsThatOnlyMp4HoldsAreNamedForMov) {
  const std::string in =
      make("in.mkv", std::string(kPicture) + "-c:v mpeg4 -metadata title=Walk -metadata show=Out");
  for (const std::string& out : {at("out.mp4"), at("out.mov")}) {
    testing::internal::CaptureStderr();
    copy(in, out);
    const std::string said = testing::internal::GetCapturedStderr();
    EXPECT_EQ(said.find("dropped: SHOW;") != std::string::npos, out.ends_with("mov")) << said;
  }
}

TEST_F(StreamCopierTest, TheCreationTimeIsStoredOnce) {
  const std::string in = make("in.mkv", std::string(kPicture) +
                                            "-c:v mpeg4 -metadata com.android.version=14 "
                                            "-metadata title=Walk "
                                            "-metadata creation_time=2020-01-02T03:04:05Z");
  for (const std::string& out : {at("out.mp4"), at("out.mov")}) {
    copy(in, out);
    EXPECT_NE(test::read_file(out).find("mdtaCOM.ANDROID.VERSION"), std::string::npos) << out;
    EXPECT_EQ(test::read_file(out).find("creation_time"), std::string::npos) << out;
    EXPECT_EQ(probe(out, "format_tags=creation_time"), "2020-01-02T03:04:05.000000Z\n");
  }
}

TEST_F(StreamCopierTest, StandardTagsStayWherePlayersFindThem) {
  const std::string tags = std::string(kPicture) + "-metadata title=Walk -metadata comment=Rain ";
  for (const std::string& in :
       {make("in.mkv", tags + "-c:v mpeg4 -metadata major_brand=isom -metadata BPS-eng=1 "
                              "-metadata encoder_settings=fast -metadata artist-deu=Ich"),
        make("in.flv", tags + "-flvflags add_keyframe_index"), make("in.avi", tags)}) {
    copy(in, in + ".mp4");
    EXPECT_NE(test::read_file(in + ".mp4").find("\251nam"), std::string::npos) << in;
  }
}

TEST_F(StreamCopierTest, CoverArtIsKeptInsteadOfCustomTagsWithAWarning) {
  const std::string cover = make("cover.jpg", "-f lavfi -i testsrc2=s=32x40 -frames:v 1");
  const std::string in = make("in.mkv", std::string(kPicture) + "-c:v mpeg4 -attach " + cover +
                                            " -metadata:s:t mimetype=image/jpeg -metadata "
                                            "title=Walk -metadata workflow=nodes");
  testing::internal::CaptureStderr();
  copy(in, at("out.mp4"));
  const std::string said = testing::internal::GetCapturedStderr();
  EXPECT_NE(said.find("dropped: WORKFLOW;"), std::string::npos) << said;
  EXPECT_EQ(probe(at("out.mp4"), "stream_disposition=attached_pic"), "0\n1\n");
  EXPECT_EQ(probe(at("out.mp4"), "format_tags=title"), "Walk\n");
}

TEST_F(StreamCopierTest, TheLastPictureHasItsTime) {
  const std::string in =
      make("in.gif", "-f lavfi -i mandelbrot=s=64x48:r=10 -frames:v 4 -final_delay 300");
  ASSERT_NEAR(number(in, "format=duration"), 3.3, 0.02);
  for (const std::string& out : {at("out.mp4"), at("out.mov"), at("out.mkv")}) {
    copy(in, out);
    EXPECT_NEAR(number(out, "format=duration"), 3.3, 0.02) << out;
    if (out.ends_with("mkv")) continue;
    EXPECT_NEAR(number(out, "stream=duration"), 3.3, 0.02) << out;
  }
}

TEST_F(StreamCopierTest, SoundBeforeTheCutStaysUnheard) {
  const std::string whole =
      make("whole.mp4", "-f lavfi -i testsrc2=s=64x48:r=25:d=2 -f lavfi -i sine=d=2 -g 50");
  const std::string in = make("in.mp4", "-ss 1 -i " + whole + " -c copy");
  ASSERT_NE(probe(in, "packet=flags", "-select_streams a").find('D'), std::string::npos);
  for (const std::string& out : {at("out.mp4"), at("out.mkv")}) {
    copy(in, out);
    EXPECT_EQ(count_frames(out), 25) << out;
    EXPECT_NEAR(number(out, "format=duration"), 1, 0.06) << out;
  }
}

TEST_F(StreamCopierTest, DamagedSoundIsLeftOutAndTheRestKept) {
  // This clip is committed, not generated, because FFmpeg versions interleave differently.
  const std::string whole = committed("broadcast.ts");
  std::string bytes = test::read_file(whole);
  constexpr std::size_t kPacket = 188;
  const std::size_t count = bytes.size() / kPacket;
  bytes.erase(count / 3 * kPacket, count / 6 * kPacket);  // Drop packets, as bad reception would.
  std::ofstream(at("in.ts"), std::ios::binary) << bytes;
  copy(at("in.ts"), at("out.mp4"));
  EXPECT_GT(packets(at("out.mp4"), "a:0"), packets(whole, "a:0") / 2);
  ASSERT_EQ(writer_warnings_.size(), 1u);
  EXPECT_NE(writer_warnings_[0].find("damaged"), std::string::npos);
}

}  // namespace
}  // namespace oasis::media
