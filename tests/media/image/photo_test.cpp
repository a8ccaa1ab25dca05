#include <gmock/gmock.h>

#include <array>
#include <cstdint>
#include <cstring>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "../media_fixture.h"
#include "media/image/alpha.h"
#include "media/image/exif.h"
#include "media/image/image_header.h"
#include "media/image/image_io.h"
#include "media/image/photo_folder.h"
#include "media/image/photo_reader.h"
#include "media/image/photo_writer.h"
#include "media/result_mark.h"
#include "media/stored_bytes.h"
#include "oasis/core/error.h"
#include "support/files.h"
#include "support/programs.h"

namespace oasis::media {
namespace {

using std::string_literals::operator""s;

/// Returns a camera's EXIF data: the orientation, and an Exif sub-IFD with the image width.
std::string camera_exif(int orientation, bool lowest_first = false) {
  const auto number = [&](std::uint32_t value, int bytes) {
    std::string text;
    for (int i = 0; i < bytes; ++i) text += static_cast<char>(value >> (8 * i));
    return lowest_first ? text : std::string(text.rbegin(), text.rend());
  };
  const auto entry = [&](std::uint32_t tag, std::uint32_t type, std::uint32_t value) {
    const std::string stored = type == 3 ? number(value, 2) + "\0\0"s : number(value, 4);
    return number(tag, 2) + number(type, 2) + number(1, 4) + stored;
  };
  return (lowest_first ? "II" : "MM") + number(42, 2) + number(8, 4) + number(2, 2) +
         entry(0x0112, 3, static_cast<std::uint32_t>(orientation)) + entry(0x8769, 4, 38) +
         number(77, 4) + number(1, 2) + entry(0xA002, 3, 640) + number(0, 4);
}

class PhotoTest : public MediaTest {
 protected:
  /// Writes a gray 24x16 photo with a red square at the top left and a blue one at the top right.
  std::string write_photo(const std::string& name, PhotoFormat format) {
    format.jpeg = name.ends_with("jpg");
    format.width = 24;
    format.height = 16;
    std::vector<std::uint8_t> samples(std::size_t{24} * 16 * 3, 128);
    const auto paint = [&](int left, std::array<std::uint8_t, 3> color) {
      for (int y = 0; y < 8; ++y) {
        for (int x = left; x < left + 8; ++x) {
          std::copy(color.begin(), color.end(), samples.begin() + std::ptrdiff_t{3} * (24 * y + x));
        }
      }
    };
    paint(0, {255, 0, 0});
    paint(16, {0, 0, 255});
    const auto writer = PhotoWriter::create(at(name), format);
    writer->write(samples.data(), 10);
    writer->write(samples.data() + std::ptrdiff_t{10} * 24 * 3, 6);
    writer->finish();
    return at(name);
  }

  /// Returns the corner in which `channel` dominates, such as "top left", or "" if there is none.
  static std::string corner_of(const Frame& frame, int channel) {
    for (const bool bottom : {false, true}) {
      for (const bool right : {false, true}) {
        const int x = right ? frame.width - 3 : 2, y = bottom ? frame.height - 3 : 2;
        const auto value = [&](int plane) { return frame.plane(plane)[y * frame.width + x]; };
        if (value(channel) > 0.8F && value(1) < 0.2F) {
          return (bottom ? "bottom "s : "top "s) + (right ? "right" : "left");
        }
      }
    }
    return {};
  }
};

TEST_F(PhotoTest, CamerasNotesTurnEveryFormatUpright) {
  // For each EXIF orientation, the corners at which the first stored row begins and ends.
  const std::array<std::array<const char*, 2>, 8> corners = {{{"top left", "top right"},
                                                              {"top right", "top left"},
                                                              {"bottom right", "bottom left"},
                                                              {"bottom left", "bottom right"},
                                                              {"top left", "bottom left"},
                                                              {"top right", "bottom right"},
                                                              {"bottom right", "top right"},
                                                              {"bottom left", "top left"}}};
  for (int orientation = 1; orientation <= 8; ++orientation) {
    for (const std::string name : {"a.jpg", "a.png"}) {
      PhotoFormat format;
      format.exif = camera_exif(orientation, orientation % 2 == 0);
      const std::string path = write_photo(name, format);
      const Photo photo = read_photo(path);
      const Image image = read_image(path);
      for (const Frame& frame : {photo.picture, image.frame}) {
        EXPECT_EQ(frame.width, orientation > 4 ? 16 : 24) << name << " " << orientation;
        EXPECT_EQ(corner_of(frame, 0), corners[orientation - 1][0]) << name << " " << orientation;
        EXPECT_EQ(corner_of(frame, 2), corners[orientation - 1][1]) << name << " " << orientation;
      }
      EXPECT_EQ(photo.exif, format.exif);
    }
  }
}

TEST_F(PhotoTest, ATurnedTiffIsTurnedOnce) {
  const std::string path = make("a.tif", "-f lavfi -i testsrc2=s=52x38,format=rgb24 -frames:v 1");
  std::string bytes = test::read_file(path);
  // Remove the optional NewSubfileType tag to make room for an Orientation tag.
  const std::size_t own = bytes.find("\xFE\0\x04\0\x01\0\0\0\0"s);
  const std::size_t strips = bytes.find("\x11\x01\x04\0"s, own);
  ASSERT_NE(strips, std::string::npos);
  bytes.insert(strips + 12, "\x12\x01\x03\0\x01\0\0\0\x06\0\0\0"s).erase(own, 12);
  std::ofstream(at("b.tif"), std::ios::binary) << bytes;
  EXPECT_EQ(read_photo(at("b.tif")).picture.width, 38);
  EXPECT_EQ(read_image(at("b.tif")).frame.width, 38);
}

TEST_F(PhotoTest, NotesOfAnEnlargedPhotoAreOfItAlone) {
  for (const bool lowest_first : {false, true}) {
    const std::string notes = upright_exif(camera_exif(6, lowest_first), 70000, 50);
    ASSERT_EQ(notes.size(), camera_exif(6).size());
    EXPECT_EQ(exif_number(notes, 0x0112), 1);
    EXPECT_EQ(stored_number(notes, 34, 4, lowest_first), 0) << "the small picture is still there";
    EXPECT_EQ(stored_number(notes, 48, 4, lowest_first), 70000);
  }
  const std::string notes = camera_exif(6);
  for (std::size_t length = 0; length < notes.size(); ++length) {
    upright_exif(notes.substr(0, length), 100, 50);
    exif_orientation(notes.substr(0, length));
  }
}

TEST_F(PhotoTest, KeepsProfileAndChroma) {
  PhotoFormat format;
  format.chroma_width = format.chroma_height = 2;
  format.icc =
      std::string(128, '\0').replace(16, 8, "RGB XYZ ").replace(36, 4, "acsp") + "\0\0\0\0"s;
  format.icc.replace(0, 4, "\0\0\0\x84"s);
  const Photo photo = read_photo(write_photo("a.jpg", format));
  EXPECT_EQ(photo.icc, format.icc);
  EXPECT_EQ(photo.chroma_width, 2);
  EXPECT_EQ(photo.chroma_height, 2);
  EXPECT_EQ(probe(at("a.jpg"), "stream=pix_fmt"), "yuvj420p\n");
}

TEST_F(PhotoTest, KnowsSizesWithoutDecoding) {
  const std::string raster = "-f lavfi -i testsrc2=s=52x38 -frames:v 1 ";
  for (const char* name : {"a.png", "a.jpg", "a.bmp", "a.tif", "a.ppm", "a.pgm", "a.webp"}) {
    const PictureHeader header = read_picture_header(make(name, raster));
    EXPECT_EQ(header.width, 52) << name;
    EXPECT_EQ(header.height, 38) << name;
    EXPECT_FALSE(header.has_exif) << name;
    EXPECT_FALSE(header.animated) << name;
  }
  const auto lossless = read_picture_header(make("b.webp", raster + "-lossless 1"));
  EXPECT_EQ(lossless.width, 52);
  EXPECT_EQ(lossless.height, 38);
  std::ofstream(at("short.webp")) << "RIFF";
  EXPECT_EQ(read_picture_header(at("short.webp")).width, 0);
}

TEST_F(PhotoTest, OpaquePicturesAreNotTransparent) {
  const std::string raster = "-f lavfi -i testsrc2=s=32x24,format=";
  const auto has_alpha = [&](const std::string& name, const std::string& format) {
    const std::string path = make(name, raster + format + " -frames:v 1");
    const bool transparent = VideoReader::open(path)->info().has_alpha;
    EXPECT_EQ(read_image(path).has_alpha, transparent) << name;
    EXPECT_EQ(read_photo(path).alpha.width > 0, transparent) << name;
    return transparent;
  };
  EXPECT_FALSE(has_alpha("a.png", "rgba"));
  EXPECT_TRUE(has_alpha("b.png", "rgba,colorchannelmixer=aa=0.5"));
  EXPECT_FALSE(has_alpha("c.png", "ya8"));
  EXPECT_TRUE(has_alpha("d.png", "rgba64be,colorchannelmixer=aa=0.9"));
}

TEST_F(PhotoTest, HiddenColoursBecomeThoseAround) {
  // A red square surrounded by fully transparent green.
  const std::string path =
      make("a.png",
           "-f lavfi -i color=red:s=24x24,format=rgba -f lavfi -i color=lime:s=64x48,"
           "format=rgba,colorchannelmixer=aa=0 -filter_complex '[1][0]overlay=20:12:"
           "format=rgb' -frames:v 1");
  const Photo photo = read_photo(path);
  ASSERT_EQ(photo.alpha.width, 64);
  for (int i = 0; i < 64 * 48; ++i) {
    ASSERT_NEAR(photo.picture.plane(0)[i], 1, 0.02) << i;
    ASSERT_NEAR(photo.picture.plane(1)[i], 0, 0.02) << i;
  }
  EXPECT_EQ(photo.alpha.plane(2)[0], 0);
  EXPECT_EQ(photo.alpha.plane(2)[20 * 64 + 30], 1);
}

TEST_F(PhotoTest, AMarkHoldsUntilTheFileIsChanged) {
  for (const std::string name : {"a.png", "a.jpg"}) {
    const std::string path = write_photo(name, {});
    const auto before = samples(path, "rgb24");
    EXPECT_EQ(stored_fingerprint(path), "");
    mark_result(path, "0123456789abcdef");
    EXPECT_EQ(stored_fingerprint(path), "0123456789abcdef");
    EXPECT_EQ(samples(path, "rgb24"), before);
    EXPECT_NEAR(read_image(path).frame.plane(0)[0], 1, 0.02) << name;
    // Imitate another program that inserts a comment or appends a byte.
    std::string bytes = test::read_file(path);
    std::ofstream(at("b"), std::ios::binary) << bytes.insert(bytes.size() / 2, "comment");
    EXPECT_EQ(stored_fingerprint(at("b")), "");
    std::ofstream(path, std::ios::binary | std::ios::app) << 'x';
    EXPECT_EQ(stored_fingerprint(path), "");
  }
  EXPECT_EQ(stored_fingerprint(at("nowhere.png")), "");
}

TEST_F(PhotoTest, PlayersPassOverTheMarkOfAVideo) {
  for (const std::string name : {"a.mp4", "a.mov", "a.mkv", "a.webm"}) {
    make(name, "-f lavfi -i testsrc=s=32x24 -frames:v 5");
    const std::string path = at(name);
    const auto before = samples(path, "rgb24");
    EXPECT_EQ(stored_fingerprint(path), "");
    mark_result(path, "0123456789abcdef");
    EXPECT_EQ(stored_fingerprint(path), "0123456789abcdef") << name;
    EXPECT_EQ(samples(path, "rgb24"), before) << name;
    EXPECT_EQ(test::run_shell(test::forked("ffmpeg -v warning -i '") + path + "' -f null -").output,
              "")
        << name;
    std::filesystem::resize_file(path, std::filesystem::file_size(path) - 1);
    EXPECT_EQ(stored_fingerprint(path), "") << name;
  }
}

TEST_F(PhotoTest, TellsPhotosFromFrames) {
  const auto put = [&](const std::string& folder, const std::vector<std::string>& names) {
    for (const std::string& name : names) {
      const std::string path = std::filesystem::path(folder) / name;
      std::filesystem::create_directories(std::filesystem::path(at(path)).parent_path());
      write_photo(path, {});
    }
    return at(folder);
  };
  const auto photos = [](const std::string& folder) { return are_photos(pictures_in(folder)); };
  EXPECT_FALSE(photos(put("frames", {"9.png", "10.png", "12.png"})));
  EXPECT_FALSE(photos(put("counted", {"c01_0007_x4.png", "c01_0008_x4.png"})));
  EXPECT_FALSE(photos(put("one", {"0001.png"})));
  EXPECT_TRUE(photos(put("named", {"cat.png", "dog.png"})));
  EXPECT_TRUE(photos(put("screens", {"Screen 10-20-30.png", "Screen 10-21-35.png"})));
  put("sizes", {"1.png", "2.png"});
  EXPECT_FALSE(photos(at("sizes")));
  make("sizes/3.png", "-f lavfi -i testsrc2=s=16x24 -frames:v 1");
  EXPECT_TRUE(photos(at("sizes")));
  put("camera", {"1.jpg", "2.jpg"});
  EXPECT_FALSE(photos(at("camera")));
  PhotoFormat format;
  format.exif = camera_exif(1);
  write_photo("camera/3.jpg", format);
  EXPECT_TRUE(photos(at("camera")));
}

TEST_F(PhotoTest, SaysWhichPicturesThisFFmpegCannotDecode) {
  make("a.webp", "-f lavfi -i testsrc2=s=32x24:r=5 -frames:v 3 -c:v libwebp_anim");
  std::ofstream(at("a.heic")) << "\0\0\0\x18"
                                 "ftypheic\0\0\0\0mif1heic"s;
  const auto reason = [&](const std::string& name, bool as_photo) {
    try {
      as_photo ? void(read_photo(at(name))) : void(VideoReader::open(at(name)));
      return "none"s;
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ExitCode::unreadable_input);
      return std::string(error.what());
    }
  };
  for (const bool as_photo : {false, true}) {
    EXPECT_THAT(reason("a.webp", as_photo), testing::AnyOf(testing::HasSubstr("animated"), "none"))
        << "newer versions decode it";
  }
  EXPECT_THAT(reason("a.heic", false), testing::HasSubstr("image in HEIC"));
  EXPECT_THAT(reason("a.heic", true), testing::HasSubstr("libheif"));

  std::string strips =
      test::read_file(make("a.tif", "-f lavfi -i testsrc2=s=52x38,format=rgb24 -frames:v 1"));
  const std::size_t height = strips.find("\x16\x01\x04\0"s);  // the RowsPerStrip tag
  ASSERT_NE(height, std::string::npos);
  std::ofstream(at("b.tif")) << strips.replace(height, 1, "\x42");  // Change that tag to TileWidth.
  EXPECT_EQ(reason("a.tif", true), "none");
  EXPECT_THAT(reason("b.tif", true), testing::HasSubstr("tiled TIFF"));
}

TEST_F(PhotoTest, SixteenBitsAreExact) {
  PhotoFormat format;
  format.width = 256;
  format.height = 2;
  format.gray = format.alpha = true;
  format.bit_depth = 16;
  std::vector<std::uint16_t> codes(std::size_t{256} * 2 * 2);
  for (std::size_t i = 0; i < codes.size(); ++i) codes[i] = static_cast<std::uint16_t>(64 * i + 3);
  const auto writer = PhotoWriter::create(at("a.png"), format);
  writer->write(codes.data(), 2);
  writer->finish();
  const auto stored = samples(at("a.png"), "ya16le");
  ASSERT_EQ(stored.size(), 2 * codes.size());
  EXPECT_EQ(std::memcmp(stored.data(), codes.data(), stored.size()), 0);
}

TEST_F(PhotoTest, AJpegThatIsTooLargeIsRefused) {
  PhotoFormat format;
  format.jpeg = true;
  format.width = kLargestJpeg + 1;
  format.height = 8;
  EXPECT_THROW(PhotoWriter::create(at("a.jpg"), format), Error);
}

}  // namespace
}  // namespace oasis::media
