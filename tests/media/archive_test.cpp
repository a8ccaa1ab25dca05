#include <gmock/gmock.h>

#include <string>

#include "media_fixture.h"
#include "support/error_of.h"

namespace oasis::media {
namespace {

class Archive : public MediaTest {
 protected:
  static std::string refusal(const std::string& input) {
    return test::error_of(ExitCode::unreadable_input, [&] { VideoReader::open(input); });
  }
};

TEST_F(Archive, IsRefusedByItsContent) {
  make("%d.jpg", "-f lavfi -i testsrc2=s=32x32 -frames:v 4");
  ASSERT_EQ(shell("tar cf frames.mp4 *.jpg && mkdir set && tar czf set/frames *.jpg"), 0);
  EXPECT_THAT(refusal(at("frames.mp4")), testing::HasSubstr("archive (tar): extract it"));
  EXPECT_THAT(refusal(at("set")), testing::HasSubstr("set/frames is an archive (gzip)"));
  EXPECT_THAT(refusal(write_file("a", "PK\x03\x04")), testing::HasSubstr("archive (zip)"));
  write_file("gt.lmdb/data.mdb");
  EXPECT_THAT(refusal(at("gt.lmdb")), testing::HasSubstr("LMDB"));
  // FFmpeg's cache protocol stands in for a URL, which cannot be examined before it is opened.
  EXPECT_THAT(refusal("cache:" + at("frames.mp4")), testing::HasSubstr("archive (tar)"));
}

}  // namespace
}  // namespace oasis::media
