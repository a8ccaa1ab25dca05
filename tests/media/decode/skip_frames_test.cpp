#include "media/decode/skip_frames.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "support/folder_test.h"

namespace oasis::media {
namespace {

struct SeekCase {
  std::string name;
  std::string extension;
  std::string encoding;
  bool seeks = true;
  std::string remuxing = {};  ///< input options for a copy of the encoded stream
};

void PrintTo(const SeekCase& each, std::ostream* stream) { *stream << each.name; }

std::vector<SeekCase> seek_cases() {
  const std::string x264 = "-c:v libx264 -x264-params scenecut=0:b-adapt=0";
  const std::string gaps = " -vf 'setpts=PTS+floor(N/7)*5' -fps_mode passthrough";
  return {{"ClosedGop", ".mp4", x264},
          {"OpenGop", ".mkv", x264 + ":open-gop=1"},
          {"EditList", ".mp4", x264, true, "-ss 0.3"},
          {"VariableRate", ".mkv", x264 + gaps},
          {"Hevc", ".mp4", "-c:v libx265 -preset ultrafast -x265-params log-level=none"},
          {"Vp9", ".webm", "-c:v libvpx-vp9 -deadline realtime"},
          {"Mpeg4", ".mp4", "-c:v mpeg4 -bf 2"},
          {"IntraRefresh", ".mp4", x264 + ":intra-refresh=1", false},
          {"Interlaced", ".mkv", x264 + ":tff=1", false},
          {"TimestampsInDecodingOrder", ".mp4", x264 + " -bsf:v setts=ts=DTS", false},
          {"TransportStream", ".ts", x264, false}};
}

class SkipFrames : public test::FolderTest, public testing::WithParamInterface<SeekCase> {};

TEST_P(SkipFrames, GivesTheFramesOfSequentialDecoding) {
  const SeekCase& clip = GetParam();
  std::string name = "a" + clip.extension;
  make_clip(name, "-f lavfi -i testsrc2=s=64x64:d=5 -g 15 " + clip.encoding);
  if (!clip.remuxing.empty()) {
    make_clip("cut" + name, clip.remuxing + " -i " + name + " -c copy");
    name.insert(0, "cut");
  }
  ReaderOptions options;
  options.quiet = true;
  options.threads = 3;
  options.deinterlace = Deinterlace::automatic;
  const auto open = [&] { return VideoReader::open(folder_ / name, options); };
  std::vector<Frame> all;
  const auto whole = open();
  for (Frame frame; whole->next(frame);) all.push_back(frame);
  const auto expect_from = [&](std::int64_t first, auto& frames) {
    for (Frame frame; frames.next(frame); ++first) {
      ASSERT_EQ(frame.pts, all.at(first).pts);
      ASSERT_TRUE(frame.rgb == all.at(first).rgb) << "frame " << first;
    }
    EXPECT_EQ(first, std::ssize(all));
  };

  for (const std::int64_t first : {89L, 90L, 91L, std::ssize(all) - 1}) {
    SCOPED_TRACE(first);
    const double second =
        static_cast<double>(all[first].pts - all[0].pts) * whole->info().time_base.value();
    for (const FrameRange& range : {FrameRange{.first_frame = first}, {.first_second = second}}) {
      EXPECT_EQ(seek_towards(*open(), range) >= first - 20, clip.seeks);
      const auto reader = open();
      RangedReader frames(*reader, range);
      expect_from(first, frames);
      EXPECT_FALSE(reader->damaged());
    }
    const auto reader = open();
    skip_frames(*reader, first);
    expect_from(first, *reader);
  }
  options.filter = "tmix";
  EXPECT_EQ(seek_towards(*open(), {.first_frame = 90}), 0);
}

INSTANTIATE_TEST_SUITE_P(, SkipFrames, testing::ValuesIn(seek_cases()),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace oasis::media
