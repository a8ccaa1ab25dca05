#include "media/decode/random_access.h"

#include <fmt/format.h>

#include <fstream>
#include <map>

#include "../media_fixture.h"
#include "support/files.h"
#include "support/paths.h"

namespace oasis::media {
namespace {

namespace fs = std::filesystem;

ReaderOptions quietly() {
  ReaderOptions options;
  options.threads = 1;
  options.allow_hdr = options.quiet = true;
  return options;
}

// The frames of a video as decoded sequentially, and the key frames recorded while doing so.
struct Film {
  explicit Film(const std::string& path) : path(path) {
    RandomAccessReader reader(path, quietly());
    for (Frame frame; reader.next(frame);) frames.push_back(frame.rgb);
    key_frames = reader.key_frames();
  }

  // Seeks to every `step`-th frame, from the end backwards, and reads it and the next one. Returns
  // the numbers of the frames that differ from sequential decoding.
  std::vector<std::int64_t> wrong(std::int64_t step = 7) const {
    std::vector<std::int64_t> numbers;
    RandomAccessReader reader(path, quietly(), key_frames);
    Frame frame;
    for (auto first = static_cast<std::int64_t>(frames.size()) - 1; first >= 0; first -= step) {
      reader.go_to(first);
      for (std::int64_t i = first; i < first + 2; ++i) {
        const auto at = static_cast<std::size_t>(i);
        if (reader.next(frame) != (at < frames.size())) numbers.push_back(i);
        if (at < frames.size() && frame.rgb != frames[at]) numbers.push_back(i);
      }
    }
    return numbers;
  }

  std::string path;
  std::vector<std::vector<float>> frames;
  std::vector<KeyFrame> key_frames;
};

struct Coded {
  const char* name;  // the file name
  std::string options;
  // False if the video has no key frames after the first, or if none are recorded.
  bool sought = true;
};

class RandomAccess : public MediaTest {
 protected:
  static constexpr const char* kMoving = "-f lavfi -i testsrc2=s=64x64:r=25:d=5 ";

  // Overwrites the data between two key frames with zeros.
  static void damage(const Film& film, std::size_t first, std::size_t last) {
    std::fstream file(film.path, std::ios::in | std::ios::out | std::ios::binary);
    const std::int64_t begin = film.key_frames.at(first).position + 16;
    file.seekp(begin);
    // Stop early to spare the headers before the last key frame.
    const std::int64_t end = film.key_frames.at(last).position - 64;
    file << std::string(static_cast<std::size_t>(end - begin), '\0');
  }
};

class RandomAccessTo : public RandomAccess, public ::testing::WithParamInterface<Coded> {};

TEST_P(RandomAccessTo, GivesTheFramesOfTheSequence) {
  const std::string path = make(GetParam().name, kMoving + GetParam().options);
  const Film film(path);
  ASSERT_GE(film.frames.size(), 60U);
  EXPECT_EQ(film.key_frames.size() > 1, GetParam().sought) << film.key_frames.size();
  EXPECT_EQ(film.wrong(), std::vector<std::int64_t>());
}

INSTANTIATE_TEST_SUITE_P(
    Films, RandomAccessTo,
    ::testing::Values(
        Coded{"b_frames.mp4", "-c:v libx264 -g 20 -bf 3 -pix_fmt yuv420p"},
        Coded{"open_groups.mp4",
              "-c:v libx264 -pix_fmt yuv420p -x264-params open-gop=1:keyint=20:bframes=3"},
        Coded{"open_groups.mkv", "-c:v libx264 -x264-params open-gop=1:keyint=20:bframes=3"},
        Coded{"open_groups.ts", "-c:v libx264 -x264-params open-gop=1:keyint=20:bframes=3"},
        Coded{"hevc.mp4", "-c:v libx265 -x265-params keyint=20:min-keyint=20:log-level=none"},
        Coded{"hevc.mkv", "-c:v libx265 -x265-params keyint=20:min-keyint=20:log-level=none"},
        Coded{"variable_rate.mp4",
              "-vf select='not(mod(n\\,3))+lt(n\\,50)' -fps_mode vfr -c:v libx264 -g 20"},
        Coded{"variable_rate.mkv",
              "-vf select='not(mod(n\\,3))+lt(n\\,50)' -fps_mode vfr -c:v libx264 -g 20"},
        Coded{"clock_begins_late.ts", "-c:v libx264 -g 20 -output_ts_offset 40000"},
        Coded{"clock_overflows.ts", "-c:v libx264 -g 20 -output_ts_offset 95440"},
        Coded{"television.ts", "-c:v mpeg2video -g 12 -bf 2 -q:v 4"},
        Coded{"dvd.vob", "-vf noise=alls=60:allf=t -c:v mpeg2video -g 12 -bf 2 -q:v 2"},
        Coded{"fragments.mp4", "-c:v libx264 -g 20 -movflags frag_keyframe+empty_moov"},
        Coded{"flash.flv", "-c:v libx264 -g 20"},
        Coded{"xvid.avi", "-c:v mpeg4 -bf 2 -g 20 -q:v 4"},
        Coded{"h264.avi", "-c:v libx264 -g 20 -bf 2"}, Coded{"windows.wmv", "-c:v wmv2 -g 20"},
        Coded{"vp9.webm", "-c:v libvpx-vp9 -g 20 -deadline realtime -cpu-used 8"},
        Coded{"av1.mkv", "-c:v libsvtav1 -g 20 -preset 12"},
        // The FFmpeg of conda-forge has no Theora encoder.
        Coded{"theora.ogv",
              "-i " + test::source_dir() + "/tests/clips/theora.ogv -map 1:v -c copy"},
        Coded{"lossless.mkv", "-c:v ffv1"}, Coded{"stream.h264", "-c:v libx264 -g 20"},
        Coded{"refreshed.mkv", "-c:v libx264 -x264-params intra-refresh=1:keyint=20",
              /*sought=*/false},
        Coded{"one_group.mp4", "-c:v libx264 -g 1000 -sc_threshold 0", /*sought=*/false},
        Coded{"drawing.gif", "", /*sought=*/false}),
    [](const auto& tested) {
      std::string name = tested.param.name;
      std::replace(name.begin(), name.end(), '.', '_');
      return name;
    });

TEST_F(RandomAccess, WhatAnEditListHidesDoesNotCount) {
  make("whole.mp4", kMoving + std::string("-c:v libx264 -g 20 -bf 3 -pix_fmt yuv420p"));
  // The stream copy starts at the preceding key frame, and an edit list hides the frames up to 1.5
  // s.
  const Film film(make("cut.mp4", "-ss 1.5 -i " + at("whole.mp4") + " -c copy"));
  EXPECT_LT(film.frames.size(), 100U);
  EXPECT_GT(film.key_frames.size(), 1U);
  EXPECT_EQ(film.wrong(1), std::vector<std::int64_t>());
}

TEST_F(RandomAccess, ClocksMayBeginAnew) {
  const std::string options = kMoving + std::string("-c:v libx264 -g 20 -f mpegts");
  const std::string later = "-vf negate -c:v libx264 -g 20 -f mpegts";
  std::ofstream(at("joined.ts"), std::ios::binary)
      << test::read_file(make("a.ts", options)) << test::read_file(make("b.ts", kMoving + later));
  const Film film(at("joined.ts"));
  EXPECT_EQ(film.frames.size(), 250U);
  EXPECT_EQ(film.wrong(), std::vector<std::int64_t>());
}

// The data before the preceding key frame is not read, so damage there has no effect.
TEST_F(RandomAccess, BeginsAtTheKeyFrameBefore) {
  for (const auto& [name, options] : std::map<std::string, std::string>{
           {"a.mp4", ""}, {"a.mkv", "-cluster_time_limit 400"}, {"a.ts", ""}, {"a.avi", ""}}) {
    const Film film(make(name, kMoving + ("-c:v mpeg2video -g 20 -q:v 4 " + options)));
    ASSERT_GE(film.key_frames.size(), 5U) << name;
    damage(film, 0, 3);
    RandomAccessReader reader(film.path, quietly(), film.key_frames);
    Frame frame;
    for (std::int64_t i = film.key_frames[3].number + 2; i < 125; i += 9) {
      ASSERT_TRUE(reader.go_to(i)) << name << i;
      ASSERT_TRUE(reader.next(frame)) << name << i;
      EXPECT_TRUE(frame.rgb == film.frames[static_cast<std::size_t>(i)]) << name << i;
    }
  }
}

TEST_F(RandomAccess, ReadsOddFilesAnywhere) {
  const std::string folder = committed("odd"), recorded = committed("recorded");
  for (const auto& place : {folder, recorded}) {
    for (const auto& entry : fs::directory_iterator(place)) {
      const Film film(entry.path());
      EXPECT_EQ(film.wrong(13), std::vector<std::int64_t>()) << entry.path();
    }
  }
}

}  // namespace
}  // namespace oasis::media
