#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "media/image/image_io.h"
#include "media/image/photo_folder.h"
#include "media/image/result_image.h"
#include "media/result_mark.h"
#include "oasis/media/video_writer.h"
#include "support/folder_test.h"

namespace oasis::media {
namespace {

class KeptNames : public test::FolderTest {
 protected:
  void SetUp() override {
    frame_.resize(8, 8);
    input_.width = input_.height = 8;
    for (const char* name : {"a1.png", "a3.png", "a4.png", "a9.png"}) {
      write_png(folder_ / name, frame_);
      options_.named_like.push_back(folder_ / name);
    }
  }

  std::unique_ptr<VideoWriter> write_frames(std::initializer_list<int> indices) {
    auto writer = VideoWriter::create(folder_ / "out", options_, input_, 8, 8);
    for (const int index : indices) {
      frame_.pts = index;
      writer->write(frame_);
    }
    return writer;
  }

  Frame frame_;
  VideoInfo input_;
  WriterOptions options_;
};

TEST_F(KeptNames, AreForNumbersWithGaps) {
  EXPECT_TRUE(are_numbered_with_gaps({"a_1_v2.png", "a_3_v2.png"}));
  EXPECT_FALSE(are_numbered_with_gaps({"a_9_v2.png", "a_10_v2.png"}));
  EXPECT_FALSE(are_numbered_with_gaps({"a1.png", "b3.png"}));
  EXPECT_FALSE(are_numbered_with_gaps({"a7.png"}));
}

TEST_F(KeptNames, CanBeReplacedUnlessTheyWereRenamed) {
  options_.overwrite = true;
  options_.mark = "work";
  for (const std::string codec : {"png", "exr"}) {
    options_.codec = codec;
    write_frames({0, 1, 2, 3})->finish();
    EXPECT_EQ(stored_fingerprint(folder_ / "out"), "work");
    EXPECT_TRUE(is_result_image(folder_ / ("out/a9." + codec)));
    rename(folder_ / ("out/a3." + codec), folder_ / ("a5." + codec));
    EXPECT_FALSE(is_result_image(folder_ / ("a5." + codec)));
    EXPECT_EQ(stored_fingerprint(folder_ / "out"), "");
  }
}

TEST_F(KeptNames, ResumeWithinARangeAndPastAnUnreadableImage) {
  options_.parts = folder_ / "out.part.d";
  options_.range = {1, 4};
  write_file("a4.png", "damaged");
  write_frames({1, 3});
  EXPECT_EQ(write_frames({})->frames_kept(), 2);
  remove(folder_ / "out.part/a3.png");
  EXPECT_EQ(write_frames({})->frames_kept(), 0);
}

}  // namespace
}  // namespace oasis::media
