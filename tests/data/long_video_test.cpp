#ifdef OASIS_WITH_MEDIA
#include <fmt/format.h>
#include <torch/types.h>

#include <fstream>
#include <nlohmann/json.hpp>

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

// An index from an earlier version lists no key frames, so its videos are scanned again.
TEST_F(LongVideos, AnOlderIndexLearnsOfKeyFrames) {
  indexed("-g 25 -bf 3", kFilm);
  std::string text = test::read_file(at("index.json"));
  const auto begin = text.find("\"key_frames\"");
  ASSERT_NE(begin, std::string::npos);
  text.erase(begin, text.find("]],", begin) + 3 - begin);
  std::ofstream(at("index.json")) << text;
  EXPECT_EQ(index().clips.at(0).key_frames.size(), 39U);
}

TEST_F(LongVideos, AnOlderIndexForgetsTheFramesThatAnEditListCutsOff) {
  std::filesystem::create_directories(folder_ / "set");
  make("set/whole.mp4", "-f lavfi -i testsrc2=s=32x32:d=1 -c:v libaom-av1 -cpu-used 8");
  const std::string cut = make("set/cut.mp4", "-ss 0.4 -i " + at("set/whole.mp4") + " -c copy");
  EXPECT_EQ(index().clips.at(0).frames, 15);
  // Release 0.9.0 counted what FFmpeg returns. The other count shows whether its entry is reused.
  auto json = nlohmann::json::parse(test::read_file(at("index.json")));
  json.erase("numbering");
  json["clips"][0]["frames"] = std::stoi(probe(cut, "stream=nb_read_frames", "-count_frames"));
  json["clips"][1]["frames"] = 24;
  std::ofstream(at("index.json")) << json;
  const ClipIndex resumed = index();
  EXPECT_EQ(resumed.clips.at(0).frames, 15);
  EXPECT_EQ(resumed.clips.at(1).frames, 24);
}

TEST_F(LongVideos, AnOlderIndexIsCheckedOnlyOnce) {
  std::filesystem::create_directories(folder_ / "set");
  make("set/a.mp4", "-f lavfi -i testsrc2=s=32x32:d=1");
  index();
  const std::string current = test::read_file(at("index.json"));
  auto json = nlohmann::json::parse(current);
  ASSERT_EQ(json.erase("numbering"), 1);
  std::ofstream(at("index.json")) << json;
  index();
  EXPECT_EQ(test::read_file(at("index.json")), current);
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
