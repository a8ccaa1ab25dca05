// Routing identifies a large video by the frames that it scores.
#ifdef OASIS_WITH_MEDIA

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>
#include <string>

#include "core/files/file_hash.h"
#include "support/folder_test.h"
#include "support/forked.h"

namespace oasis {
namespace {

class LargeRoutedVideo : public test::FolderTest {
 protected:
  /// Writes 9 MB of raw video, in which the frame with this number is inverted.
  void invert_frame(int inverted) const {
    make_clip("a.y4m", "-f lavfi -i testsrc2=s=640x480 -frames:v 20 -vf \"negate=enable='eq(n," +
                           std::to_string(inverted) + ")'\"");
  }

  bool reuses_scores() const {
    EXPECT_EQ(shell(test::forked("oasis-route --device cpu --threads 1 --model oasis-tiny "
                                 "--videos a.y4m --crop 64x64 --frames 5 --json report.json")),
              0)
        << said();
    return nlohmann::json::parse(read_file("report.json")).at("videos_from_earlier_run") == 1;
  }
};

TEST_F(LargeRoutedVideo, IsScoredAgainOnlyIfTheScoredFramesChange) {
  invert_frame(0);
  EXPECT_FALSE(reuses_scores());
  invert_frame(19);
  EXPECT_TRUE(reuses_scores());
  invert_frame(9);
  EXPECT_FALSE(reuses_scores());
}

TEST_F(LargeRoutedVideo, ARecordWithTheWholeHashIsReusedAndGetsTheNewStamp) {
  invert_frame(0);
  EXPECT_FALSE(reuses_scores());
  const auto file = std::filesystem::directory_iterator(folder_ / "routing/statistics")->path();
  const std::string current = read_file(file);
  auto record = nlohmann::json::parse(current);
  record.erase("frames");
  record["input"] = "another stamp/" + file_hash(folder_ / "a.y4m");  // as release 0.8.0 wrote it
  write_file(file, record.dump());
  EXPECT_TRUE(reuses_scores());
  EXPECT_EQ(read_file(file), current);
}

}  // namespace
}  // namespace oasis

#endif
