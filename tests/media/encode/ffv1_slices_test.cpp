// FFV1 with subsampled chroma at odd sizes, where some slice grids omit the last row or column.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include "../media_fixture.h"

namespace oasis::media {
namespace {

class Ffv1Slices : public MediaTest {
 protected:
  /// Writes the frames [begin, end) of a coloured pattern.
  std::unique_ptr<VideoWriter> write(const std::string& name, WriterOptions options, int begin,
                                     int end) {
    options.codec = "ffv1";
    auto writer = VideoWriter::create(at(name), options, info_, info_.width, info_.height);
    Frame frame;
    frame.resize(info_.width, info_.height);
    frame.duration = 1;
    for (frame.pts = begin; frame.pts < end; ++frame.pts) {
      std::int64_t step = frame.pts;
      for (float& value : frame.rgb) value = static_cast<float>(++step * 37 % 101) / 100;
      writer->write(frame);
    }
    return writer;
  }

  /// Expects that out.mkv has the frames of an uninterrupted run with these encoder options.
  void expect_frames_of(const std::string& encoder_options, int frames) {
    WriterOptions options;
    options.encoder_options = encoder_options;
    write("reference.mkv", options, 0, frames)->finish();
    const auto found = VideoReader::open(at("out.mkv"));
    const auto expected = VideoReader::open(at("reference.mkv"));
    Frame a, b;
    for (int i = 0; i < frames; ++i) {
      ASSERT_TRUE(found->next(a) && expected->next(b));
      EXPECT_TRUE(a.rgb == b.rgb) << "frame " << i;
    }
    for (const char* name : {"out.mkv", "reference.mkv"}) std::filesystem::remove(at(name));
  }

  VideoInfo info_;
};

TEST_F(Ffv1Slices, OddSizesAreLossless) {
  for (const PixelLayout layout : {PixelLayout::yuv420, PixelLayout::yuv422}) {
    for (const auto& [width, height] :
         {std::pair{65, 45}, {65, 47}, {67, 44}, {67, 47}, {69, 107}, {3, 3}, {1, 1}}) {
      SCOPED_TRACE(fmt::format("{}x{}", width, height));
      info_.layout = layout;
      info_.width = width;
      info_.height = height;
      write("out.mkv", {}, 0, 1)->finish();
      expect_frames_of("level=1:slicecrc=0", 1);
    }
  }
}

TEST_F(Ffv1Slices, PartsWithFfmpegsDefaultSlicesAreContinued) {
  // At this size, our choice differs from that of every FFmpeg, which earlier releases used.
  info_.layout = PixelLayout::yuv420;
  info_.width = 69;
  info_.height = 107;
  WriterOptions options;
  options.parts = at("parts");
  options.part_frames = 2;
  WriterOptions released = options, peer = options;
  released.encoder_options = "slices=0";
  write("out.mkv", released, 0, 2);

  peer.parts = at("peer");
  peer.peer_parts = {at("absent"), options.parts};
  EXPECT_NO_THROW(write("peer.mkv", peer, 2, 4));

  const auto resumed = write("out.mkv", options, 2, 5);
  EXPECT_EQ(resumed->frames_kept(), 2);
  EXPECT_THAT(resumed->warnings(), testing::ElementsAre(testing::HasSubstr("stored parts")));
  resumed->finish();
  expect_frames_of(released.encoder_options, 5);
}

TEST_F(Ffv1Slices, PartsWithoutSlicesAreContinued) {
  info_.layout = PixelLayout::yuv420;
  info_.width = info_.height = 3;
  WriterOptions options;
  options.parts = at("parts");
  options.part_frames = 2;
  write("out.mkv", options, 0, 2);
  const auto resumed = write("out.mkv", options, 2, 3);
  EXPECT_THAT(resumed->warnings(), testing::IsEmpty());
  resumed->finish();
  expect_frames_of("", 3);
}

}  // namespace
}  // namespace oasis::media
