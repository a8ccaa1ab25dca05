#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>

#include "oasis/core/error.h"
#include "oasis/media/video_writer.h"
#include "support/folder_test.h"

namespace oasis::media {
namespace {

class PngThreads : public test::FolderTest {
 protected:
  std::unique_ptr<VideoWriter> open(const std::string& name, int threads) const {
    WriterOptions options;
    options.threads = threads;
    options.parts = folder_ / (name + ".part.d");
    return VideoWriter::create(folder_ / name, options, {}, 32, 32);
  }

  static void write_until(VideoWriter& writer, int end) {
    Frame frame;
    frame.resize(32, 32);
    for (frame.pts = writer.frames_kept(); frame.pts < end; ++frame.pts) {
      std::ranges::fill(frame.rgb, static_cast<float>(frame.pts) / 10);
      writer.write(frame);
    }
  }
};

TEST_F(PngThreads, AJobResumedAfterAGapHasTheBytesOfOneThread) {
  write_until(*open("many", 4), 7);
  ASSERT_EQ(shell("cd many.part && rm 000004.png && truncate -s 20 000006.png"), 0) << said();
  const auto one = open("one", 1), many = open("many", 4);
  EXPECT_EQ(many->frames_kept(), 3);
  for (VideoWriter* writer : {one.get(), many.get()}) {
    write_until(*writer, 10);
    writer->finish();
  }
  EXPECT_EQ(shell("diff -r one many"), 0) << said();
}

TEST_F(PngThreads, AnErrorInTheLastImageFailsTheJob) {
  const auto writer = open("out", 4);
  create_directory(folder_ / "out.part/000002.png");
  write_until(*writer, 2);
  EXPECT_THROW(writer->finish(), Error);
  EXPECT_FALSE(exists(folder_ / "out"));
}

}  // namespace
}  // namespace oasis::media
