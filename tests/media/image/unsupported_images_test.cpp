// Camera raw files, linear-light images and TIFF files with several pages.
#include <gmock/gmock.h>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "../media_fixture.h"
#include "media/image/further_pictures.h"
#include "media/image/image_io.h"
#include "media/image/photo_reader.h"
#include "media/image/tiff_directories.h"
#include "media/image/undeveloped.h"
#include "media/stored_bytes.h"
#include "support/error_of.h"

namespace oasis::media {
namespace {

class UnsupportedImages : public MediaTest {
 protected:
  using Tags = std::map<std::uint32_t, std::uint32_t>;
  static constexpr std::uint32_t kType = 254, kWidth = 256, kHeight = 257, kPhotometric = 262;

  /// Writes a big-endian TIFF of gray 16x8 images, unless their tags say otherwise. With `nested`,
  /// the images after the first are its sub-IFDs.
  std::string tiff(const std::string& name, std::vector<Tags> images, bool nested = false) const {
    constexpr std::size_t list = 8, pixels = 64, block = 256;
    const auto offset = [](std::size_t image) { return (image + 1) * block; };
    std::string bytes = std::string("MM\0*", 4) + big_endian(offset(0), 4);
    for (std::size_t i = 1; i < images.size(); ++i) bytes += big_endian(offset(i), 4);
    if (nested) images[0][330] = static_cast<std::uint32_t>(images.size() == 2 ? offset(1) : list);
    for (std::size_t i = 0; i < images.size(); ++i) {
      images[i].merge(Tags{{kWidth, 16},
                           {kHeight, 8},
                           {258, 8},
                           {259, 1},
                           {kPhotometric, 1},
                           {273, pixels},
                           {277, 1},
                           {278, 8},
                           {279, 128}});
      bytes.resize(offset(i));
      bytes += big_endian(images[i].size(), 2);
      for (const auto& [tag, value] : images[i]) {
        bytes += big_endian(tag, 2) + big_endian(4, 2) +
                 big_endian(tag == 330 ? images.size() - 1 : 1, 4) + big_endian(value, 4);
      }
      bytes += big_endian(nested || i + 1 == images.size() ? 0 : offset(i + 1), 4);
    }
    return write_file(name, bytes);
  }

  static void expect_refusal(const std::string& path, const std::string& text) {
    constexpr ExitCode code = ExitCode::unreadable_input;
    EXPECT_THAT(test::error_of(code, [&] { VideoReader::open(path); }), testing::HasSubstr(text))
        << path;
    EXPECT_THAT(test::error_of(code, [&] { read_image(path); }), testing::HasSubstr(text)) << path;
  }
};

TEST_F(UnsupportedImages, RawFilesAreKnownByContentOrName) {
  const Tags preview = {{kType, 1}}, sensor = {{kPhotometric, 32803}};
  const Tags tiled_linear = {{kPhotometric, 34892}, {322, 16}};
  for (const std::string& path :
       {tiff("a.tif", {preview, sensor}, true), tiff("b.tif", {preview, preview, sensor}, true),
        tiff("c.tif", {tiled_linear}), tiff("d.NEF", {Tags{}}),
        write_file("fuji", "FUJIFILMCCD-RAW 0201").string(),
        write_file("canon.mp4", std::string("\0\0\0\x18", 4) + "ftypcrx ").string(),
        write_file("phase_one.iiq", "unknown to FFmpeg").string()}) {
    expect_refusal(path, "develop it first");
  }
  tiff("shoot/1.dng", {sensor});
  EXPECT_THAT(test::error_of([&] { VideoReader::open(at("shoot")); }),
              testing::HasSubstr("develop it first"));
}

TEST_F(UnsupportedImages, ARawFileIsNotToldToBeSplit) {
  const Tags thumbnail = {{kType, 1}, {kWidth, 4}, {kHeight, 2}}, sensor = {{kPhotometric, 32803}};
  for (const std::string& path :
       {tiff("a.dng", {thumbnail, sensor}, true), tiff("frames/b.tif", {thumbnail, sensor}),
        tiff("c.nef", {thumbnail, Tags{}}, true)}) {
    EXPECT_EQ(test::error_of([&] { require_all_pictures_read(path); }), "");
    expect_refusal(path, "develop it first");
  }
  EXPECT_EQ(test::error_of([&] { refuse_further_pages(at("frames")); }), "");
}

TEST_F(UnsupportedImages, DevelopedImagesAreRead) {
  const Tags copied_dng_version = {{50706, 0x01040000}};
  EXPECT_EQ(explain_undeveloped(tiff("a.tif", {copied_dng_version})), "");
  make("export.dng", "-f lavfi -i testsrc2=s=16x8 -frames:v 1 -f mjpeg");
  EXPECT_EQ(read_photo(at("export.dng")).picture.width, 16);
}

TEST_F(UnsupportedImages, OpenExrIsRefusedByName) {
  const std::string frame = "-f lavfi -i testsrc2=s=16x8 -frames:v 1 -c:v exr";
  expect_refusal(make("a.exr", frame), "OpenEXR");
  EXPECT_THAT(test::error_of([&] { VideoReader::open(make("a.mov", frame)); }),
              testing::HasSubstr("OpenEXR"));
}

TEST_F(UnsupportedImages, FurtherPagesGetAWarning) {
  const Tags small_page = {{kType, 2}, {kWidth, 8}, {kHeight, 4}}, narrow = {{kWidth, 4}};
  for (const std::string& path :
       {tiff("a.tif", {Tags{}, Tags{}}), tiff("b.tif", {Tags{}, small_page}),
        tiff("c.tif", {Tags{}, Tags{{kType, 1}}, narrow})}) {
    EXPECT_THAT(VideoReader::open(path)->warnings(),
                testing::ElementsAre(testing::HasSubstr("several pages")));
  }
  tiff("frames/1.tif", {Tags{}});
  tiff("frames/2.tif", {Tags{}, Tags{}});
  EXPECT_THAT(VideoReader::open(at("frames"))->warnings(),
              testing::ElementsAre(testing::HasSubstr("2.tif has several pages")));
}

TEST_F(UnsupportedImages, ThumbnailsPyramidsAndMasksAreNoPages) {
  const Tags reduced = {{kType, 1}, {kWidth, 12}}, mask = {{kType, 4}};
  const Tags unflagged = {{kWidth, 5}, {kHeight, 3}}, without_size = {{kWidth, 0}, {kHeight, 0}};
  for (const bool nested : {false, true}) {
    const auto path = tiff("a.tif", {Tags{}, reduced, mask, unflagged, without_size}, nested);
    EXPECT_EQ(describe_unread_pages(path), "");
  }
  std::string loop = read_file(tiff("loop.tif", {Tags{}}));
  loop.replace(loop.size() - 4, 4, loop.substr(4, 4));  // The directory is its own successor.
  EXPECT_EQ(describe_unread_pages(write_file("loop.tif", loop)), "");
}

TEST_F(UnsupportedImages, FurtherPicturesAreRefusedWhereTheyWouldBeLost) {
  const auto refusal = [](const auto& check, const std::string& path) {
    return test::error_of(ExitCode::unreadable_input, [&] { check(path); });
  };
  const std::string pages = tiff("pages.tif", {Tags{}, Tags{}});
  const std::string moving = make("set/1.png", "-f lavfi -i testsrc2=s=16x8 -frames:v 2 -f apng");
  EXPECT_THAT(refusal(require_single_picture, pages), testing::HasSubstr("several pages"));
  EXPECT_THAT(refusal(require_all_pictures_read, pages), testing::HasSubstr("several pages"));
  EXPECT_THAT(refusal(require_single_picture, moving), testing::HasSubstr("animated"));
  EXPECT_THAT(refusal(require_all_pictures_read, at("set")), testing::HasSubstr("animated"));
  EXPECT_EQ(refusal(require_all_pictures_read, moving), "");
  EXPECT_EQ(refusal(require_single_picture, tiff("thumbnail.tif", {Tags{}, Tags{{kType, 1}}})), "");
}

TEST_F(UnsupportedImages, BigTiffIsRefusedByName) {
  expect_refusal(write_file("big.tif", std::string("II+\0\x08\0\0\0\x10", 9)), "BigTIFF");
}

}  // namespace
}  // namespace oasis::media
