#include "media/decode/skip_frames.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "media/decode/packet_classifier.h"
#include "media/decode/packet_reader.h"
#include "support/folder_test.h"

namespace oasis::media {
namespace {

struct SeekCase {
  std::string name;
  std::string extension;
  std::string encoding;
  bool seeks = true;
  std::string remuxing = {};  ///< arguments of ffmpeg that copy the encoded file, "a" + extension
};

void PrintTo(const SeekCase& each, std::ostream* stream) { *stream << each.name; }

constexpr const char* kX265 =
    "-c:v libx265 -preset ultrafast -x265-params log-level=none:scenecut=0:b-adapt=0:bframes=3";

std::vector<SeekCase> seek_cases() {
  const std::string x264 = "-c:v libx264 -x264-params scenecut=0:b-adapt=0";
  const std::string gaps = " -vf 'setpts=PTS+floor(N/7)*5' -fps_mode passthrough";
  const std::string av1 = "-c:v libaom-av1 -usage realtime -cpu-used 8";
  return {{"ClosedGop", ".mp4", x264},
          {"OpenGop", ".mkv", x264 + ":open-gop=1"},
          {"EditList", ".mp4", x264, true, "-ss 0.3 -i a.mp4"},
          {"VariableRate", ".mkv", x264 + gaps},
          {"LateStart", ".mkv", x264 + " -output_ts_offset 7.013"},
          {"Fragmented", ".mp4", x264 + " -movflags frag_keyframe+empty_moov"},
          {"WithoutCues", ".mkv", x264 + " -live 1"},
          {"Hevc", ".mp4", kX265},
          {"HevcInMatroska", ".mkv", kX265},
          {"HevcThatStartsInsideAGop", ".mkv", kX265, false, "-i a.mkv -ss 0.2 -copyinkf"},
          {"Av1", ".webm", av1},
          {"Av1WithHiddenFrames", ".mp4", "-c:v libaom-av1 -cpu-used 8"},
          {"Av1WithEditList", ".mp4", av1, true, "-ss 0.3 -i a.mp4"},
          {"Vp8", ".webm", "-c:v libvpx -deadline realtime -cpu-used 8"},
          {"ProRes", ".mov", "-c:v prores_ks"},
          {"InterlacedProRes", ".mov", "-c:v prores_ks -flags +ildct", false},
          {"Vp9", ".webm", "-c:v libvpx-vp9 -deadline realtime -cpu-used 8"},
          {"Mpeg4", ".mp4", "-c:v mpeg4 -bf 2"},
          {"IntraRefresh", ".mp4", x264 + ":intra-refresh=1", false},
          {"Interlaced", ".mkv", x264 + ":tff=1", false},
          {"TimestampsInDecodingOrder", ".mp4", x264 + " -bsf:v setts=ts=DTS", false},
          {"TransportStream", ".ts", x264, false}};
}

class Seeking : public test::FolderTest {
 protected:
  static inline const std::string kSource = "-f lavfi -i testsrc2=s=64x64:d=5 -g 15 ";

  std::unique_ptr<VideoReader> open(const std::string& name, const std::string& filter = "") const {
    ReaderOptions options;
    options.quiet = true;
    options.threads = 3;
    options.deinterlace = Deinterlace::automatic;
    options.filter = filter;
    return VideoReader::open(folder_ / name, options);
  }

  std::vector<Frame> all_frames(const std::string& name) const {
    std::vector<Frame> all;
    const auto reader = open(name);
    for (Frame frame; reader->next(frame);) all.push_back(frame);
    return all;
  }

  /// Expects `all` from frame `first` on, however that frame is selected. Returns the least number
  /// of frames that a seek has skipped.
  std::int64_t expect_excerpt(const std::string& name, const std::vector<Frame>& all,
                              std::int64_t first) const {
    SCOPED_TRACE(name + " from frame " + std::to_string(first));
    const auto expect_rest = [&](auto& frames) {
      std::int64_t number = first;
      for (Frame frame; frames.next(frame); ++number) {
        ASSERT_EQ(frame.pts, all.at(number).pts);
        ASSERT_TRUE(frame.rgb == all.at(number).rgb) << "frame " << number;
      }
      EXPECT_EQ(number, std::ssize(all));
    };
    const auto skipping = open(name);
    skip_frames(*skipping, first);
    expect_rest(*skipping);
    const double second =
        static_cast<double>(all.at(first).pts - all[0].pts) * skipping->info().time_base.value();
    std::int64_t skipped = first;
    for (const FrameRange& range : {FrameRange{.first_frame = first}, {.first_second = second}}) {
      skipped = std::min(skipped, seek_towards(*open(name), range));
      const auto reader = open(name);
      RangedReader frames(*reader, range);
      expect_rest(frames);
      EXPECT_TRUE(!reader->damaged() || is_spliced_);
    }
    return skipped;
  }

  bool is_spliced_ = false;  ///< Decoders may report a splice as damage.
};

TEST_F(Seeking, FramesThatAnEditListCutsOffAreDropped) {
  make_clip("a.webm", kSource + "-frames:v 30 -c:v libaom-av1 -cpu-used 8");
  make_clip("cut.mp4", "-ss 0.8 -i a.webm -c copy");
  const std::vector<Frame> whole = all_frames("a.webm"), cut = all_frames("cut.mp4");
  ASSERT_EQ(cut.size(), 10U);
  EXPECT_TRUE(cut.front().rgb == whole.at(20).rgb);
}

TEST_F(Seeking, AKeyframeNeedsTheParameterSetsThatHaveChanged) {
  const std::string x264 = "-c:v libx264 -bf 0 -x264-params scenecut=0";
  make_clip("a.h264", kSource + "-frames:v 60 " + x264);
  make_clip("b.h264", kSource + "-frames:v 45 " + x264 + ":cabac=0");
  make_clip("c.h264", "-i b.h264 -c copy -bsf:v 'filter_units=remove_types=7|8'");
  make_clip("joined.mp4", "-r 25 -i 'concat:a.h264|b.h264|c.h264' -c copy");
  const std::vector<Frame> all = all_frames("joined.mp4");
  ASSERT_EQ(all.size(), 150U);
  EXPECT_EQ(expect_excerpt("joined.mp4", all, 80), 75);
  EXPECT_EQ(expect_excerpt("joined.mp4", all, 140), 90);
}

TEST_F(Seeking, ItEndsAtASpliceOfOpenGops) {
  is_spliced_ = true;
  const std::string x264 = "-c:v libx264 -x264-params scenecut=0:b-adapt=0:open-gop=1";
  for (const std::string& encoding : {std::string(kX265), x264}) {
    SCOPED_TRACE(encoding);
    const std::string name = encoding == x264 ? "h264.mkv" : "hevc.mkv";
    make_clip("a" + name, kSource + encoding);
    write_file("list.txt", fmt::format("file a{0}\nfile a{0}\ninpoint 1.2\n", name));
    make_clip(name, "-f concat -i list.txt -c copy");
    const std::vector<Frame> all = all_frames(name);
    EXPECT_EQ(expect_excerpt(name, all, 80), 75);
    EXPECT_LE(expect_excerpt(name, all, 190), 125);
  }
}

TEST_F(Seeking, TheEndOfAnHevcSequenceIsASplice) {
  make_clip("a.mp4", kSource + "-frames:v 1 " + kX265);
  PacketReader reader(folder_ / "a.mp4");
  const PacketHandle packet = new_packet();
  ASSERT_GE(reader.read(*packet), 0);
  const AVCodecParameters& codec = *reader.file().streams[0]->codecpar;
  EXPECT_EQ(PacketClassifier(codec).classify(*packet), PacketKind::entry_point);
  const std::string end_of_sequence("\0\0\0\2\x48\1", 6);  // a length, and a NAL unit of type 36
  ASSERT_EQ(av_grow_packet(packet.get(), 6), 0);
  std::ranges::copy(end_of_sequence, packet->data + packet->size - 6);
  EXPECT_EQ(PacketClassifier(codec).classify(*packet), PacketKind::irregular);
}

TEST_F(Seeking, ASeekThatMissesFallsBackToDecodingFromTheStart) {
  make_clip("a.mkv", kSource + "-c:v libx264 -sc_threshold 0 -cluster_time_limit 100");
  // Let all cues point to the last one's cluster. CueTrack 1 precedes each CueClusterPosition.
  std::string bytes = read_file("a.mkv");
  const std::string position = "\xf7\x81\x01\xf1\x82";
  const std::string last = bytes.substr(bytes.rfind(position), position.size() + 2);
  for (auto at = bytes.find(position); at != std::string::npos; at = bytes.find(position, at + 1)) {
    bytes.replace(at, last.size(), last);
  }
  write_file("wrong.mkv", bytes);
  const std::vector<Frame> all = all_frames("a.mkv");
  EXPECT_EQ(expect_excerpt("a.mkv", all, 80), 75);
  EXPECT_EQ(expect_excerpt("wrong.mkv", all, 80), 0);
}

class SkipFrames : public Seeking, public testing::WithParamInterface<SeekCase> {};

TEST_P(SkipFrames, GivesTheFramesOfSequentialDecoding) {
  const SeekCase& clip = GetParam();
  std::string name = "a" + clip.extension;
  make_clip(name, kSource + "-frames:v 80 " + clip.encoding);
  if (!clip.remuxing.empty()) {
    make_clip("cut" + name, clip.remuxing + " -c copy");
    name.insert(0, "cut");
  }
  const std::vector<Frame> all = all_frames(name);
  // The reader does not seek over fewer than 50 frames. Frame 60 is a keyframe.
  for (const std::int64_t first : {59L, 60L, 61L, std::ssize(all) - 1}) {
    if (!clip.seeks && (first == 59 || first == 61)) continue;
    EXPECT_EQ(expect_excerpt(name, all, first) >= first - 20, clip.seeks) << first;
  }
  EXPECT_EQ(seek_towards(*open(name, "tmix"), {.first_frame = 60}), 0);
}

INSTANTIATE_TEST_SUITE_P(, SkipFrames, testing::ValuesIn(seek_cases()),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace oasis::media
