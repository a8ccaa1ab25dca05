#include <fmt/format.h>
#include <gmock/gmock.h>

#include <cstdint>
#include <filesystem>
#include <string>

#include "media/image/image_header.h"
#include "media/image/image_io.h"
#include "media/image/photo_reader.h"
#include "oasis/media/video_reader.h"
#include "support/folder_test.h"
#include "support/resource_cap.h"

namespace oasis::media {
namespace {

class ImageLimits : public test::FolderTest {
 protected:
  /// Writes a small image whose header claims a width and height of `side`.
  std::filesystem::path declaring(const std::string& name, std::uint32_t side) const {
    Frame frame;
    frame.resize(16, 16);
    const bool png = name.ends_with(".png");
    if (png) {
      write_png(folder_ / name, frame, 8, {}, "");
    } else {
      write_jpeg(folder_ / name, frame, 90, "");
    }
    std::string bytes = read_file(folder_ / name);
    const std::size_t at = png ? 16 : bytes.find("\xFF\xC0") + 5, length = png ? 4 : 2;
    for (std::size_t i = 0; i < length; ++i) {
      bytes[at + i] = bytes[at + length + i] = static_cast<char>(side >> (8 * (length - 1 - i)));
    }
    return write_file(name, bytes);
  }
};

TEST_F(ImageLimits, EveryReaderNamesTheLimit) {
  for (const auto& file :
       {declaring("a.png", 16'256), declaring("b.png", 100'000), declaring("c.png", 0xFFFFFFFF),
        declaring("d.jpg", 65'000), write_file("e.ppm", "P6 20000 20000 255 abc")}) {
    const auto limit = ::testing::HasSubstr("beyond the limit of about 264 million pixels");
    EXPECT_THAT(test::capped_refusal([&] { read_photo(file); }), limit) << file;
    EXPECT_THAT(test::capped_refusal([&] { read_image(file); }), limit) << file;
    EXPECT_THAT(test::capped_refusal([&] { VideoReader::open(file); }), limit) << file;
  }
}

TEST_F(ImageLimits, WhatFfmpegCanDecodeIsWithinTheLimit) {
  const auto largest = declaring("a.png", 16'255);
  EXPECT_EQ(explain_oversized(largest, read_picture_header(largest)), "");
  const std::string os2 =
      "BM" + std::string(12, '\0') + std::string("\x0c\0\0\0\x80\x02\xe0\x01\x01\0\x18\0", 12);
  const PictureHeader header = read_picture_header(write_file("os2.bmp", os2));
  EXPECT_EQ(fmt::format("{}x{}", header.width, header.height), "640x480");
}

}  // namespace
}  // namespace oasis::media
