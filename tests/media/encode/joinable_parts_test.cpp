#include <gmock/gmock.h>

#include "../media_fixture.h"
#include "oasis/core/error.h"

// Parts that were encoded on different machines.

namespace oasis::media {
namespace {

class JoinableParts : public MediaTest {
 protected:
  static constexpr int kSide = 64;

  std::unique_ptr<VideoWriter> open(const std::string& name, const std::string& x265,
                                    const std::string& peer = "") {
    WriterOptions options;
    options.codec = "hevc";
    options.parts = at(name + ".d");
    options.part_frames = 2;
    if (!x265.empty()) options.encoder_options = "x265-params=" + x265;
    if (!peer.empty()) options.peer_parts = {at("absent.d"), at(peer + ".d")};
    return VideoWriter::create(at(name), options, {}, kSide, kSide);
  }

  static void write(VideoWriter& writer, int begin, int end) {
    Frame frame;
    frame.resize(kSide, kSide);
    frame.duration = 1;
    for (int i = begin; i < end; ++i) {
      std::fill(frame.rgb.begin(), frame.rgb.end(), 0.1F * static_cast<float>(i + 1));
      frame.pts = i;
      writer.write(frame);
    }
  }
};

TEST_F(JoinableParts, NewPartsDoNotNameTheCpu) {
  write(*open("out.mp4", ""), 0, 2);
  EXPECT_THAT(run("cat " + at("out.mp4.d/000001.packets")),
              testing::Not(testing::HasSubstr("cpuid=")));
}

TEST_F(JoinableParts, ReleasedPartsOfDifferentCpusJoin) {
  // Earlier releases wrote x265's info message. With asm=0, that message names a different CPU.
  write(*open("out.mp4", "info=1"), 0, 2);
  write(*open("out.mp4", "info=1\\:asm=0"), 2, 4);
  const auto cpu = [&](const std::string& part) {
    return run("grep -aoh 'cpuid=[0-9]*' " + at("out.mp4.d/" + part));
  };
  ASSERT_NE(cpu("000001.packets"), cpu("000002.packets"));
  const auto last = open("out.mp4", "");
  ASSERT_EQ(last->frames_kept(), 4);
  write(*last, 4, 6);
  last->finish();
  const auto reader = VideoReader::open(at("out.mp4"));
  Frame frame;
  for (int i = 0; i < 6; ++i) {
    ASSERT_TRUE(reader->next(frame));
    EXPECT_NEAR(frame.rgb[0], 0.1 * (i + 1), 0.02);
  }
  EXPECT_FALSE(reader->damaged());
}

TEST_F(JoinableParts, OtherParameterSetsAreRefusedBeforeTheWork) {
  write(*open("out.mp4", "ctu=16"), 0, 2);
  EXPECT_THROW(open("out.mp4", ""), Error);
  EXPECT_THROW(open("peer.mp4", "", "out.mp4"), Error);
  EXPECT_EQ(open("out.mp4", "ctu=16")->frames_kept(), 2) << "the part is kept";
  EXPECT_NO_THROW(open("peer.mp4", "ctu=16\\:info=1", "out.mp4"));
}

TEST_F(JoinableParts, APeerThatStartsAtTheSameTimeIsNoticedAfterOnePart) {
  const auto late = open("late.mp4", "", "early.mp4");
  write(*open("early.mp4", "ctu=16"), 0, 2);
  EXPECT_THROW(write(*late, 0, 2), Error);
  EXPECT_FALSE(std::filesystem::exists(at("late.mp4.d/000001.packets")));
}

}  // namespace
}  // namespace oasis::media
