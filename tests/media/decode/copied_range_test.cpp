#include "media/decode/copied_range.h"

#include <gmock/gmock.h>

#include <cstdint>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "media/decode/entry_point.h"
#include "support/folder_test.h"
#include "support/forked.h"

namespace oasis::media {
namespace {

class CopiedRange : public test::FolderTest {
 protected:
  /// Writes an excerpt as a job does, and returns the span of its copied streams.
  PtsRange write_excerpt(const std::string& name, const FrameRange& range) const {
    ReaderOptions reading;
    reading.quiet = reading.largest_size = true;
    const auto open = [&] { return VideoReader::open(folder_ / name, reading); };
    survey_excerpt(folder_ / name, reading, range);
    const auto reader = open();
    RangedReader frames(*reader, range);
    const PtsRange span = copied_range(folder_ / name, range, frames, open).value();
    const auto writer = writer_of(name, span, reader->info());
    for (Frame frame; frames.next(frame);) writer->write(frame);
    writer->finish();
    return span;
  }

  std::unique_ptr<VideoWriter> writer_of(const std::string& name, const PtsRange& span,
                                         const VideoInfo& info) const {
    WriterOptions writing;
    writing.codec = "ffv1";
    writing.overwrite = true;
    writing.source = folder_ / name;
    writing.range = span;
    return VideoWriter::create(folder_ / "out.mkv", writing, info, info.width, info.height);
  }

  /// The times and hashes of the packets that were copied.
  std::string copied_packets() const {
    EXPECT_EQ(shell(test::forked("ffmpeg -nostdin -v error -i out.mkv -map 0:a -map 0:s -c copy "
                                 "-f framemd5 -")),
              0);
    return said();
  }

  /// Compares the ends of excerpts with a whole decoding. Returns how many the packets settle.
  int check_five_ends(const std::string& name, const std::string& filter = "") const {
    ReaderOptions reading;
    reading.quiet = true;
    reading.filter = filter;
    const auto open = [&] { return VideoReader::open(folder_ / name, reading); };
    std::vector<std::int64_t> times;
    Frame frame;
    for (const auto whole = open(); whole->skip(frame);) times.push_back(frame.pts);
    times.resize(1000, frame.pts + frame.duration);
    int settled = 0;
    for (const auto& [first, end] : {std::pair{0, 1}, {1, 3}, {14, 33}, {35, 36}, {30, 999}}) {
      const FrameRange range{.first_frame = first, .end_frame = end};
      const auto reader = open();
      const RangedReader frames(*reader, range);
      EXPECT_EQ(copied_range(folder_ / name, range, frames, open).value().end, times[end])
          << name << " " << end;
      PacketReader packets(folder_ / name);
      settled += find_end_of_frames(packets, times[first], end - first) ? 1 : 0;
    }
    return settled;
  }

  static double bytes_read() {
    std::string name;
    double bytes = 0;
    std::ifstream("/proc/self/io") >> name >> bytes;
    EXPECT_EQ(name, "rchar:");
    return bytes;
  }
};

TEST_F(CopiedRange, EndsWithTheLastFrameWhateverRateTheHeaderStates) {
  for (const std::string name : {"halved.mkv", "halved.ts"}) {
    make_clip(name,
              "-f lavfi -i testsrc2=s=32x32:d=10 -f lavfi -i sine=r=8000:d=12 -c:v libx264 -g 15 "
              "-vf \"select='lt(t,3)+not(mod(n,2))'\" -fps_mode vfr -c:a aac");
    std::vector<Frame> all;
    const auto reader = VideoReader::open(folder_ / name);
    for (Frame frame; reader->skip(frame);) all.push_back(frame);
    const std::int64_t count = std::ssize(all);
    for (const std::int64_t end : {40L, 90L, 100L, count, count + 500}) {
      const PtsRange span = write_excerpt(name, {.first_frame = 30, .end_frame = end});
      EXPECT_EQ(span.begin, all[30].pts);
      EXPECT_EQ(span.end, end < count ? all[end].pts : all.back().pts + all.back().duration)
          << name << " " << end;
    }
  }
}

TEST_F(CopiedRange, PacketsGiveTheEndUnlessTheyLeaveDoubt) {
  const std::string source =
      "-f lavfi -i \"testsrc2=s=64x64:d=4,select='lt(t,1)+not(mod(n,2))'\" -f lavfi -i sine=d=4 "
      "-fps_mode vfr -c:a mp2 -g 12 -c:v ";
  for (const auto& [name, codec] : {std::pair{"h264.ts", "libx264"},
                                    {"mpeg2.ts", "mpeg2video -bf 2"},
                                    {"ffv1.mkv", "ffv1"},
                                    {"mjpeg.avi", "mjpeg"}}) {
    make_clip(name, source + codec);
    EXPECT_EQ(check_five_ends(name), 5) << name;
  }
  check_five_ends("ffv1.mkv", "select='not(eq(n,20))'");

  make_clip("no_pts.avi", source + "libx264");
  make_clip("fields.ts", source + "mpeg2video -flags +ildct+ilme -vf setfield=tff");
  make_clip("repeated.mkv", "-i ffv1.mkv -c copy -bsf:v 'setts=ts=TS-40*eq(N\\,2)'");
  write_file("joined.ts", read_file("h264.ts") + read_file("h264.ts"));
  for (const char* name : {"no_pts.avi", "fields.ts", "repeated.mkv", "joined.ts"}) {
    EXPECT_LT(check_five_ends(name), 5) << name;
  }
}

TEST_F(CopiedRange, TheSecondReaderDecodesNothingIfThePacketsGiveTheEnd) {
  make_clip("a.mkv", "-f lavfi -i testsrc2=s=32x32:d=2 -f lavfi -i sine=d=2 -c:v ffv1 -c:a mp2");
  make_clip("one_frame.mkv", "-i a.mkv -frames:v 1 -c copy");
  const FrameRange range{.first_frame = 30, .end_frame = 35};
  const auto reader = VideoReader::open(folder_ / "a.mkv");
  const auto decoy = [&] { return VideoReader::open(folder_ / "one_frame.mkv"); };
  const PtsRange span = copied_range(folder_ / "a.mkv", range, {*reader, range}, decoy).value();
  EXPECT_EQ(span.end - span.begin, 200);
}

TEST_F(CopiedRange, ALateExcerptReadsTheFileOnceAndCopiesTheSamePackets) {
  make_clip("short.mp4",
            "-f lavfi -i testsrc2=s=48x48:d=2,noise=alls=99:allf=t -c:v libx264 -preset ultrafast "
            "-qp 0 -g 25");
  // The second subtitle begins several keyframes before the excerpt.
  write_file("a.srt",
             "1\n00:00:01,000 --> 00:00:02,000\nearly\n\n"
             "2\n00:04:42,000 --> 00:04:51,000\nlasting\n");
  make_clip("long.mkv",
            "-stream_loop 149 -i short.mp4 -f lavfi -i sine=r=8000:d=300 -i a.srt -c:v copy "
            "-c:a alac -max_interleave_delta 0");
  const std::string copy = "-i long.mkv -map 0 -c copy -max_interleave_delta 0 ";
  make_clip("no_cues.mkv", copy + "-live 1");
  make_clip("long.mp4", copy + "-c:s mov_text");
  for (const std::string name : {"long.mkv", "no_cues.mkv", "long.mp4"}) {
    SCOPED_TRACE(name);
    const double before = bytes_read();
    const PtsRange span = write_excerpt(name, {.first_frame = 7240, .end_frame = 7290});
    EXPECT_LT(bytes_read() - before, 1.5 * static_cast<double>(file_size(folder_ / name)));
    const std::string sought = copied_packets();

    // Nothing is known of a file under a new name, so its streams are read from the start.
    rename(folder_ / name, folder_ / ("new_" + name));
    const auto reader = VideoReader::open(folder_ / ("new_" + name));
    const auto writer = writer_of("new_" + name, span, reader->info());
    Frame frame;
    ASSERT_TRUE(reader->next(frame));
    frame.pts = span.begin;
    writer->write(frame);
    writer->finish();
    EXPECT_EQ(sought, copied_packets());
    EXPECT_THAT(sought, testing::ContainsRegex("\n1, +0, +0, +1400,"));
  }
}

}  // namespace
}  // namespace oasis::media
