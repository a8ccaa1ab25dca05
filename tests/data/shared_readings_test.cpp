#ifdef OASIS_WITH_MEDIA

#include <gtest/gtest.h>

#include <cstdlib>

#include "data/clip_index.h"
#include "support/folder_test.h"

namespace oasis::data {
namespace {

class SharedReadings : public test::FolderTest {
 protected:
  SharedReadings() {
    setenv("OASIS_CLIP_CACHE_DIR", (folder_ / "cache").c_str(), 1);
    make_clip(clip_, "-f lavfi -i testsrc2=s=64x64 -frames:v 7 -c:v ffv1");
    video_ = read_file(clip_);
  }
  ~SharedReadings() override { unsetenv("OASIS_CLIP_CACHE_DIR"); }

  /// Returns the number of usable frames that a new run finds.
  std::int64_t frames(bool pass_hdr = false) const {
    const test::TemporaryFolder run;
    const IndexOptions options{
        .least_width = 64, .least_height = 64, .pass_hdr = pass_hdr, .shared = true};
    const ClipIndex index = index_clips(clip_, options, run.path() / "index.json");
    EXPECT_TRUE(exists(run.path() / "index.json"));
    return index.clips.empty() ? 0 : index.clips.front().frames;
  }

  /// Keeps the clip's size and time, so that only decoding can notice the change.
  void make_readable(bool readable) const {
    const auto time = last_write_time(clip_);
    write_file(clip_, readable ? video_ : std::string(video_.size(), 'x'));
    last_write_time(clip_, time);
  }

  std::filesystem::path clip_ = folder_ / "a.mkv";
  std::string video_;
};

TEST_F(SharedReadings, OnlySuccessesAreSharedAndOnlyForTheSameFileAndSettings) {
  make_readable(false);
  EXPECT_EQ(frames(), 0);
  make_readable(true);
  EXPECT_EQ(frames(), 7);
  make_readable(false);
  EXPECT_EQ(frames(), 7) << "a second run decodes nothing";
  EXPECT_EQ(frames(/*pass_hdr=*/true), 0);
  last_write_time(clip_, last_write_time(clip_) + std::chrono::seconds(1));
  EXPECT_EQ(frames(), 0);
}

TEST_F(SharedReadings, ADamagedOrUnwritableCacheChangesNothing) {
  frames();
  for (const char* damage :
       {R"(grep -q 'frames":7' cache/* && sed -i 's/frames":7/frames":9/' cache/*)",
        "truncate -s 30 cache/*", "rm -r cache && touch cache"}) {
    ASSERT_EQ(shell(damage), 0) << said();
    EXPECT_EQ(frames(), 7) << damage;
  }
}

}  // namespace
}  // namespace oasis::data

#endif
