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
  std::int64_t frames() const {
    const test::TemporaryFolder run;
    const IndexOptions options{.least_width = 64, .least_height = 64, .shared = true};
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

TEST_F(SharedReadings, ASecondRunDecodesNothing) {
  EXPECT_EQ(frames(), 7);
  make_readable(false);
  EXPECT_EQ(frames(), 7);
}

TEST_F(SharedReadings, ACheckOpensWhatEitherIndexListsAsSound) {
  create_directory(folder_ / "frames");
  make_clip("frames/%d.png", "-i a.mkv");
  write_file("list.txt", "a.mkv\nframes\n");
  const auto usable = [&](const char* index, bool reopen) {
    const IndexOptions options{
        .least_width = 64, .least_height = 64, .dataset = {.reopen = reopen}, .shared = true};
    return index_clips(folder_ / "list.txt", options, folder_ / index).clips.size();
  };
  EXPECT_EQ(usable("own.json", true), 2);
  const std::string frame = read_file("frames/3.png");
  make_readable(false);
  write_file("frames/3.png", frame.substr(0, 100));
  EXPECT_EQ(usable("own.json", false), 2) << "training trusts the stamps";
  EXPECT_EQ(usable("own.json", true), 0);
  EXPECT_EQ(usable("new.json", true), 0);
  make_readable(true);
  write_file("frames/3.png", frame);
  EXPECT_EQ(usable("own.json", false), 2);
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
