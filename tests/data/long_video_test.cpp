#ifdef OASIS_WITH_MEDIA
#include <fmt/format.h>
#include <torch/types.h>

#include <fstream>

#include "../media/media_fixture.h"
#include "data/media/open_videos.h"
#include "data/media/seek_trial.h"
#include "data/video_source.h"
#include "support/files.h"

namespace oasis::data {
namespace {

class LongVideos : public media::MediaTest {
 protected:
  static constexpr const char* kMoving = "-f lavfi -i testsrc2=s=64x48:r=25:d=16 -c:v libx264 ";
  static constexpr const char* kFilm = "-f lavfi -i testsrc2=s=64x48:r=25:d=40 -c:v libx264 ";

  // Writes a dataset folder with one video, indexes it, and returns that video's clip.
  Clip indexed(const std::string& options, const std::string& source = kMoving) {
    std::filesystem::create_directories(folder_ / "set");
    make("set/film.mkv", source + options);
    return index().clips.at(0);
  }
  ClipIndex index() const {
    IndexOptions indexing;
    indexing.least_width = indexing.least_height = 16;
    return index_clips(folder_ / "set", indexing, folder_ / "index.json");
  }

  static VideoSource source(const Clip& clip) {
    VideoSource::Options options;
    options.crop = {.frames = 5, .width = 32, .height = 32};
    return {ClipIndex{{}, {clip}}, options, nullptr};
  }
};

TEST_F(LongVideos, SamplesAreThoseOfReadingInSequence) {
  for (const char* groups : {"-g 25 -bf 3", "-g 1000 -sc_threshold 0"}) {
    Clip clip = indexed(groups);
    const VideoSource sought = source(clip);
    clip.key_frames.clear();
    for (std::uint64_t uid = 0; uid < 12; ++uid) {
      const TrainingSample from_start = source(clip).sample(uid);
      const TrainingSample sample = sought.sample(uid);
      EXPECT_EQ(sample.origin, from_start.origin);
      EXPECT_TRUE(at::equal(sample.hq, from_start.hq)) << groups << sample.origin;
    }
  }
}

TEST_F(LongVideos, TheIndexKeepsTheirKeyFrames) {
  const Clip clip = indexed("-g 25 -bf 3");
  ASSERT_EQ(clip.key_frames.size(), 15U);
  EXPECT_EQ(clip.key_frames.back().number, 375);
  const Clip again = index().clips.at(0);
  ASSERT_EQ(again.key_frames.size(), 15U);
  EXPECT_EQ(again.key_frames.back().position, clip.key_frames.back().position);
  EXPECT_EQ(again.key_frames.back().pts, clip.key_frames.back().pts);
}

TEST_F(LongVideos, ATrialFindsWhatKeyFramesDoNotGive) {
  indexed("-g 25 -bf 3");
  media::ReaderOptions options;
  options.quiet = true;
  media::RandomAccessReader reader(folder_ / "set/film.mkv", options);
  SeekTrial trial, other;
  for (media::NativeFrame frame; reader.next(frame);) {
    trial.add(frame);
    frame.yuv.value().planes[0] += reader.number() == 380 ? 1 : 0;
    other.add(frame);
  }
  EXPECT_TRUE(trial.passes(reader));
  EXPECT_FALSE(other.passes(reader));
}

// Without key frames, an open reader is reused for later frames, so that the earlier part of the
// video is not decoded again.
TEST_F(LongVideos, WithoutKeyFramesReadingGoesOn) {
  const Clip clip = indexed("-g 1000 -sc_threshold 0");
  ASSERT_TRUE(clip.key_frames.empty());
  OpenVideos videos;
  media::Frame first, second;
  OpenVideos::Reader reader = videos.open_at(clip, 310);
  ASSERT_TRUE(reader->next(first));
  const auto* kept = reader.get();
  videos.give_back(clip, std::move(reader));
  reader = videos.open_at(clip, 305);
  EXPECT_NE(reader.get(), kept) << "it stands behind the frame";
  reader = videos.open_at(clip, 320);
  EXPECT_EQ(reader.get(), kept);
  EXPECT_EQ(reader->number(), 320);
}

// Opening a video takes longer than seeking in it.
TEST_F(LongVideos, AVideoIsOpenedOnce) {
  const Clip clip = indexed("-g 25 -bf 3", kFilm);
  OpenVideos videos;
  OpenVideos::Reader reader = videos.open_at(clip, 310);
  const auto* kept = reader.get();
  videos.give_back(clip, std::move(reader));
  reader = videos.open_at(clip, 60);
  EXPECT_EQ(reader.get(), kept);
  EXPECT_EQ(reader->number(), 60);
}

}  // namespace
}  // namespace oasis::data
#endif  // OASIS_WITH_MEDIA
