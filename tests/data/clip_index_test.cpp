#ifdef OASIS_WITH_MEDIA
#include "data/clip_index.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <stdlib.h>

#include <csignal>
#include <fstream>
#include <map>

#include "core/interrupt.h"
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
