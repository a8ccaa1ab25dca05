#include <fmt/format.h>
#include <gmock/gmock.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "../media_fixture.h"
#include "media/image/alpha.h"
#include "media/image/alpha_scan.h"
#include "media/orientation.h"

namespace oasis::media {
namespace {

class TransparentClip : public MediaTest {
 protected:
  /// Writes five white frames of 32x32 with the `geq` expression `alpha`. Without `codec`, they are
  /// a folder of PNG files.
  std::string white(const std::string& alpha, const std::string& name,
                    const std::string& codec = "") {
    make_clip(
        codec.empty() ? name + "/%d.png" : name,
        fmt::format("-f lavfi -i \"color=s=32x32:d=0.2,format=rgba,geq=r=255:g=255:b=255:a='{}'\" "
                    "-frames:v 5 {}",
                    alpha, codec));
    return at(name);
  }

  static std::vector<Frame> frames_of(const std::string& path, Transparency transparency,
                                      const std::string& filter = "", bool scans = false) {
    ReaderOptions options;
    options.scans_alpha = scans;
    options.filter = filter;
    options.transparency = transparency;
    options.quiet = true;
    const auto reader = VideoReader::open(path, options);
    std::vector<Frame> frames;
    for (Frame frame; reader->next(frame);) frames.push_back(frame);
    return frames;
  }

  static void expect_untouched(const std::string& path) {
    const std::vector<Frame> stored = frames_of(path, Transparency::ignore);
    for (const Transparency transparency : {Transparency::on_black, Transparency::keep}) {
      const std::vector<Frame> frames = frames_of(path, transparency);
      ASSERT_EQ(frames.size(), stored.size()) << path;
      for (std::size_t i = 0; i < frames.size(); ++i) {
        EXPECT_TRUE(frames[i].rgb == stored[i].rgb && frames[i].alpha.empty()) << path << " " << i;
      }
    }
  }
};

TEST_F(TransparentClip, IsCompositedOnBlackOrKeepsItsAlpha) {
  const std::string left = "255*lt(X,16)";
  for (const std::string& path :
       {white(left, "frames"), white(left, "a.mkv", "-c:v ffv1"),
        white(left, "a.mov", "-c:v prores_ks -pix_fmt yuva444p10le"),
        white(left, "a.webm", "-pix_fmt yuva420p -lossless 1"),
        white(left, "a.gif", "-vf 'split[a][b];[a]palettegen[p];[b][p]paletteuse'")}) {
    const Frame composited = frames_of(path, Transparency::on_black).back();
    EXPECT_NEAR(composited.rgb[2], 1, 0.01) << path;
    EXPECT_EQ(composited.rgb[29], 0) << path;
    EXPECT_TRUE(composited.alpha.empty()) << path;
    const Frame kept = frames_of(path, Transparency::keep).back();
    ASSERT_EQ(kept.alpha.size(), kept.plane_size()) << path;
    EXPECT_NEAR(kept.alpha[2], 1, 0.01) << path;
    EXPECT_EQ(kept.alpha[29], 0) << path;
  }
}

TEST_F(TransparentClip, IsCompositedBeforeFiltersThatDropItsAlpha) {
  const std::string path = white("255*(lt(X,16)+gte(X,16)*lt(N,4))", "a.mkv", "-c:v ffv1");
  for (const std::string filter :
       {"hqdn3d=0:0:0:0", "format=rgb24|rgba,hqdn3d=0:0:0:0", "noformat=rgb24,hqdn3d=0:0:0:0"}) {
    const Frame last = frames_of(path, Transparency::on_black, filter).back();
    EXPECT_NEAR(last.rgb[2], 1, 0.01) << filter;
    EXPECT_NEAR(last.rgb[29], 0, 0.01) << filter;
  }
  const std::string on_white = "color=white:s=32x32[b];[b][in]overlay=shortest=1:format=rgb";
  const std::string half = white("128", "half.mkv", "-c:v ffv1");
  EXPECT_NEAR(frames_of(half, Transparency::on_black, on_white).at(0).rgb[0], 1, 0.01);
}

TEST_F(TransparentClip, ShowsItsStoredColoursAfterAFormatWithoutAlpha) {
  const std::string left = "255*lt(X,16)", video = white(left, "a.mkv", "-c:v ffv1");
  const std::string folder = white(left, "frames");
  for (const auto& [path, filter] : {std::pair{video, "format=rgb24"},
                                     {video, "null, format=pix_fmts='gray|yuv420p'"},
                                     {video, "[in]null[a];[a]format=rgb24"},
                                     {folder, "format=rgb24"},
                                     {folder, "format=yuv420p"}}) {
    EXPECT_NEAR(frames_of(path, Transparency::on_black, filter).at(0).rgb[29], 1, 0.01) << filter;
  }
  EXPECT_TRUE(frames_of(video, Transparency::keep, "format=rgb24").at(0).alpha.empty());
  for (const std::string filter :
       {"format=rgba", "premultiply=inplace=1,format=rgb24", "format=rgb24,colorkey=white"}) {
    EXPECT_NEAR(frames_of(video, Transparency::on_black, filter).at(0).rgb[29], 0, 0.01) << filter;
  }
}

TEST_F(TransparentClip, IsOpaqueFromAnAlphaOf95Percent) {
  expect_untouched(white("243", "243"));
  expect_untouched(white("243", "243.webm", "-pix_fmt yuva420p -lossless 1"));
  EXPECT_FLOAT_EQ(frames_of(white("242", "242"), Transparency::on_black)[0].rgb[0], 242.F / 255);
}

TEST_F(TransparentClip, InVp8KeepsTheMatrixOfThatCodec) {
  const std::string path = white("255", "a.webm", "-c:v libvpx -auto-alt-ref 0 -pix_fmt yuva420p");
  ReaderOptions options;
  options.transparency = Transparency::on_black;
  EXPECT_EQ(VideoReader::open(path, options)->info().color, VideoReader::open(path)->info().color);
}

TEST_F(TransparentClip, HasAnUnusedAlphaIfItsFirstMiddleAndLastFramesAreZero) {
  for (const std::string codec : {"", "-c:v ffv1 -g 2 -f matroska"}) {
    const std::string kind = codec.empty() ? "frames" : "video";
    expect_untouched(white("0", kind, codec));
    for (const int shown : {2, 4}) {
      const std::string path =
          white(fmt::format("255*eq(N,{})", shown), kind + std::to_string(shown), codec);
      const std::vector<Frame> frames = frames_of(path, Transparency::on_black);
      EXPECT_EQ(frames.at(0).rgb[0], 0) << path;
      EXPECT_FLOAT_EQ(frames.at(shown).rgb[0], 1) << path;
    }
  }
}

TEST_F(TransparentClip, IsScannedForAVisiblePixelOnlyOnRequest) {
  for (const std::string codec : {"", "-c:v ffv1 -g 2 -f matroska"}) {
    const std::string kind = codec.empty() ? "frames" : "video";
    const std::string title = white("255*eq(N,3)*eq(X,31)*eq(Y,31)", kind + "-title", codec);
    expect_untouched(title);
    const std::vector<Frame> frames = frames_of(title, Transparency::on_black, "", /*scans=*/true);
    EXPECT_EQ(frames.at(0).rgb.back(), 0) << kind;
    EXPECT_FLOAT_EQ(frames.at(3).rgb.back(), 1) << kind;
    const std::string capture = white("0", kind + "-capture", codec);
    EXPECT_FLOAT_EQ(frames_of(capture, Transparency::on_black, "", true).at(0).rgb[0], 1) << kind;
  }
}

TEST(AlphaScan, StopsAtAVisiblePixelAndIsNotRepeated) {
  int planes = 0;
  const auto next = [&] { return std::optional(std::vector{0.0F, ++planes == 3 ? 0.01F : 0.0F}); };
  EXPECT_TRUE(scan_for_visible_pixel("endless clip", 0, next));
  EXPECT_TRUE(scan_for_visible_pixel("endless clip", 0, next));
  EXPECT_EQ(planes, 3);
}

TEST_F(TransparentClip, ThatFadesOutHasAlphaInAllFrames) {
  for (const Frame& frame : frames_of(white("255*lt(N,4)", "frames"), Transparency::keep)) {
    EXPECT_EQ(frame.alpha.size(), frame.plane_size());
  }
}

TEST(AlphaPlane, TurnsWithItsFrame) {
  Frame frame, scratch;
  frame.resize(2, 2);
  frame.alpha = {0, 1, 0, 0};
  turn_upright({.transposed = true}, frame, scratch);
  EXPECT_THAT(frame.alpha, testing::ElementsAre(0, 0, 1, 0));
}

TEST(AlphaPlane, IsResizedWithoutRinging) {
  const std::vector<float> row = resize_alpha({0, 0, 0, 0.5F, 0.5F, 0.5F}, 6, 1, 24, 1);
  ASSERT_EQ(row.size(), 24U);
  EXPECT_EQ(std::ranges::min(row), 0);
  EXPECT_EQ(std::ranges::max(row), 0.5F);
}

}  // namespace
}  // namespace oasis::media
