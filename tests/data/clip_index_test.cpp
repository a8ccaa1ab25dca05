#ifdef OASIS_WITH_MEDIA
#include "data/clip_index.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <stdlib.h>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>

#include "core/interrupt.h"
#include "data/media/clip_frames.h"
#include "media/stored_bytes.h"
#include "oasis/core/error.h"
#include "support/folder_test.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;
using Kind = ClipProblem::Kind;

class Index : public test::FolderTest {
 protected:
  void SetUp() override {
    fs::create_directory(folder_ / "set");
    options_.least_width = options_.least_height = 16;
  }

  void write_gray_video(const std::string& name, int frames) const {
    make_clip(name, fmt::format("-f lavfi -i color=gray:s=16x16 -frames:v {} -c:v ffv1", frames));
  }
  ClipIndex index(const std::string& source = "set") const {
    return index_clips(folder_ / source, options_, folder_ / "index.json");
  }

  IndexOptions options_;
};

TEST_F(Index, NamesWhatCannotBeUsed) {
  write_gray_video("set/good.mkv", 5);
  write_gray_video("set/short.mkv", 3);
  std::ofstream(folder_ / "set/page.mp4") << "<html>404</html>";
  for (const char* kind : {"jpg", "png", "webp", "tiff", "bmp", "ppm"}) {
    const fs::path photo = folder_ / "set" / (std::string("whole.") + kind);
    make_clip(photo, "-f lavfi -i color=gray:s=64x64,noise=alls=100 -frames:v 1");
    const fs::path half = folder_ / "set" / (std::string("half.") + kind);
    fs::copy_file(photo, half);
    fs::resize_file(half, fs::file_size(photo) / 2);
  }
  options_.least_frames = 5;
  const ClipIndex found = index();
  EXPECT_EQ(found.clips.size(), 7U);
  std::map<std::string, Kind> problems;
  for (const auto& problem : found.problems) problems[problem.path.filename()] = problem.kind;
  EXPECT_EQ(problems.at("short.mkv"), Kind::too_short);
  EXPECT_EQ(problems.at("page.mp4"), Kind::unreadable);
  for (const char* kind : {"jpg", "png", "webp", "tiff", "bmp", "ppm"}) {
    EXPECT_EQ(problems[std::string("half.") + kind], Kind::unreadable) << kind;
  }
  EXPECT_EQ(problems.size(), 8U);
}

TEST_F(Index, FindsACutAtTheLastFrame) {
  make_clip("set/a.mkv",
            "-f lavfi -i \"color=black:s=32x32,negate=enable='eq(n,5)'\" -frames:v 6 -c:v ffv1");
  EXPECT_THAT(index().clips.at(0).cuts, testing::ElementsAre(5));
}

TEST_F(Index, SamplesOfTransparentClipsAreCompositedOnBlack) {
  const std::string cutout =
      "-f lavfi -i \"color=s=16x16,format=rgba,geq=r=128:g=128:b=128:a='255*lt(X,8)'\" -frames:v ";
  make_clip("set/photo.png", cutout + "1");
  make_clip("set/frames/%d.png", cutout + "3");
  make_clip("set/video.webm", cutout + "3 -pix_fmt yuva420p -lossless 1");
  options_.dataset.check = ContentCheck::all;
  const ClipIndex found = index();
  ASSERT_EQ(found.clips.size(), 3U);
  EXPECT_THAT(found.warnings, testing::Not(testing::Contains(testing::HasSubstr("transparen"))));
  OpenVideos videos;
  const cv::Rect whole(0, 0, 16, 16);
  for (Clip clip : found.clips) {
    clip.lq = std::make_shared<const Clip>(clip);
    const degrade::DegradedClip pair = read_pair(videos, clip, 0, 1, whole, 1);
    degrade::Frames frames{pair.hq[0], pair.lq[0]};
    if (clip.still) frames.push_back(glide_over(clip, 1, whole, {})[0]);
    for (const cv::Mat& frame : frames) {
      EXPECT_NEAR(frame.at<cv::Vec3f>(8, 2)[1], 128, 2) << clip.path;
      EXPECT_EQ(frame.at<cv::Vec3f>(8, 13)[1], 0) << clip.path;
    }
  }
}

TEST_F(Index, RawFilesAreNamedOnlyIfThereIsNoClip) {
  write_file("set/a/1.raf", "FUJIFILMCCD-RAW 0201");
  EXPECT_THAT(index().warnings, testing::ElementsAre(testing::HasSubstr("camera raw")));
  write_gray_video("set/b/1.mkv", 2);
  EXPECT_THAT(index().warnings, testing::IsEmpty());
}

TEST_F(Index, WarnsOfTiffPagesAlsoFromItsCache) {
  make_clip("set/a.tif", "-f lavfi -i color=gray:s=16x16,format=rgb24 -frames:v 1");
  // FFmpeg writes the directory last. A copy of it becomes the second page.
  std::string tiff = read_file("set/a.tif");
  const std::string directory = tiff.substr(media::stored_number(tiff, 4, 4, true));
  const std::string next = media::big_endian(tiff.size(), 4);
  std::ranges::reverse_copy(next, tiff.end() - 4);
  write_file("set/a.tif", tiff + directory);
  for (int run = 0; run < 2; ++run) {
    EXPECT_THAT(index().warnings, testing::ElementsAre(testing::HasSubstr("first page")));
  }
}

TEST_F(Index, OfAnotherVersionIsDiscarded) {
  write_gray_video("set/a.mkv", 2);
  index();
  auto stored = nlohmann::json::parse(read_file("index.json"));
  stored["clips"][0]["frames"] = 7;
  write_file("index.json", stored.dump());
  EXPECT_EQ(index().clips.at(0).frames, 7);
  stored["settings"]["format"] = 2;
  write_file("index.json", stored.dump());
  EXPECT_EQ(index().clips.at(0).frames, 2);
}

TEST_F(Index, AVideoCountsAsOftenAsAListNamesIt) {
  write_gray_video("set/a.mkv", 2);
  std::ofstream(folder_ / "list.txt") << "set/a.mkv\n./set/a.mkv\nset/a.mkv\n";
  EXPECT_EQ(index("list.txt").clips.size(), 3U);
  options_.each_once = true;
  EXPECT_EQ(index("list.txt").clips.size(), 1U);
}

TEST_F(Index, KeepsWhatItHasWhenInterrupted) {
  write_gray_video("set/a.mkv", 2);
  ASSERT_EQ(index().clips.size(), 1U);
  fs::rename(folder_ / "index.json", folder_ / "before.json");
  fs::copy_file(folder_ / "before.json", folder_ / "index.json");
  write_gray_video("set/b.mkv", 2);
  EXPECT_EXIT(
      {
        install_interrupt_handlers();
        std::raise(SIGTERM);
        try {
          index();
        } catch (const Error& error) {
          std::exit(static_cast<int>(error.code()));
        }
        std::exit(0);
      },
      ::testing::ExitedWithCode(143), "");
  const std::string text = test::read_file(folder_ / "index.json");
  EXPECT_NE(text.find("a.mkv"), std::string::npos);
  EXPECT_EQ(text.find("b.mkv"), std::string::npos);
  EXPECT_EQ(index().clips.size(), 2U);
}

}  // namespace
}  // namespace oasis::data
#endif  // OASIS_WITH_MEDIA
