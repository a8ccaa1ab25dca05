// Nothing that is requested for a photo, or stored in it, is dropped without a word.
#include <gmock/gmock.h>

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "media/color/icc_profile.h"
#include "media/image/image_header.h"
#include "media/image/image_io.h"
#include "media/image/photo_reader.h"
#include "media/image/photo_writer.h"
#include "support/folder_test.h"
#include "support/forked.h"

namespace oasis::jobs {
namespace {

class PhotoOptions : public test::FolderTest {
 protected:
  void SetUp() override { write_photo("in/a.png", ""); }

  void write_photo(const std::string& name, const std::string& exif) const {
    std::filesystem::create_directories((folder_ / name).parent_path());
    const std::vector<std::uint8_t> samples(std::size_t{16} * 16 * 3, 128);
    const auto writer =
        media::PhotoWriter::create(folder_ / name, {.width = 16, .height = 16, .exif = exif});
    writer->write(samples.data(), 16);
    writer->finish();
  }

  int upscale(const std::string& arguments) const {
    return shell(test::forked("oasis-infer --model bicubic --threads 1 --overwrite ") + arguments);
  }

  static std::string bytes_of(std::size_t value, int count) {
    std::string bytes;
    for (int i = 0; i < count; ++i) bytes += static_cast<char>(value >> (8 * i));
    return bytes;
  }

  /// Returns EXIF data with a description and an image, which follow their IFDs in the given order.
  /// The image is a JPEG thumbnail, or else an uncompressed one.
  static std::string exif_with(const std::string& description, const std::string& image,
                               bool image_first, bool jpeg = true) {
    const auto entry = [](std::size_t tag, std::size_t type, std::size_t count, std::size_t value) {
      return bytes_of(tag, 2) + bytes_of(type, 2) + bytes_of(count, 4) + bytes_of(value, 4);
    };
    constexpr std::size_t second_ifd = 26, data = 56;
    return "II" + bytes_of(42, 2) + bytes_of(8, 4) + bytes_of(1, 2) +
           entry(0x10E, 2, description.size(), data + (image_first ? image.size() : 0)) +
           bytes_of(second_ifd, 4) + bytes_of(2, 2) +
           entry(jpeg ? 0x201 : 0x111, 4, 1, data + (image_first ? 0 : description.size())) +
           entry(jpeg ? 0x202 : 0x117, 4, 1, image.size()) + bytes_of(0, 4) +
           (image_first ? image + description : description + image);
  }

  std::string exif_of(const std::string& name) const {
    return media::read_picture_header(folder_ / name).exif;
  }
};

TEST_F(PhotoOptions, AFilterIsRefusedForPhotosAndReportedInAMixedBatch) {
  for (const char* files : {"in/a.png out.png", "in out --photos"}) {
    EXPECT_EQ(upscale(std::string(files) + " --filter crop=8:8"), 2) << said();
    EXPECT_THAT(said(), ::testing::HasSubstr("--filter is for videos"));
  }
  make_clip("in/b.mkv", "-f lavfi -i testsrc2=s=16x16 -frames:v 2 -c:v ffv1");
  EXPECT_EQ(upscale("in out --filter crop=8:8 --frames 0:1 --codec ffv1"), 0) << said();
  EXPECT_THAT(said(), ::testing::HasSubstr("warning: --filter has no effect on photos"));
  EXPECT_THAT(said(), ::testing::HasSubstr("warning: --frames"));
  EXPECT_THAT(said(), ::testing::Not(::testing::HasSubstr("warning: --codec")));
}

TEST_F(PhotoOptions, EveryOptionWithoutAnEffectIsNamed) {
  ASSERT_EQ(upscale("in/a.png out.jpg --crf 20 --scale 2"), 0) << said();
  EXPECT_THAT(said(), ::testing::Not(::testing::HasSubstr("warning")));
  const std::vector<std::string> options = {
      "--crf 20",    "--hwaccel vaapi",     "--deinterlace on", "--sdr",
      "--chunk 9",   "--no-stabilise",      "--no-reuse",       "--part-frames 5",
      "--no-photos", "--encoder-threads 2", "--devices cpu,cpu"};
  std::string all;
  for (const std::string& option : options) all.append(" ").append(option);
  ASSERT_EQ(upscale("in/a.png out.png" + all), 0) << said();
  for (const std::string& option : options) {
    EXPECT_THAT(said(), ::testing::HasSubstr("warning: " + option.substr(0, option.find(' '))));
  }
  ASSERT_EQ(upscale("in/a.png out.jpg --codec png"), 0) << said();
  EXPECT_THAT(said(), ::testing::HasSubstr("warning: --codec png"));
  ASSERT_EQ(upscale("in out --photos --fps 24"), 0) << said();
  EXPECT_THAT(said(), ::testing::HasSubstr("warning: --fps"));
  ASSERT_EQ(upscale("in frames --photos --frames 0:1"), 0) << said();
  EXPECT_THAT(said(), ::testing::HasSubstr("warning: --photos"));
  ASSERT_EQ(upscale("in/a.png out.png --frames 0:1"), 0) << said();
  EXPECT_THAT(said(), ::testing::HasSubstr("has no EXIF data"));
}

TEST_F(PhotoOptions, ImagesWithUnknownExtensionsAreNamed) {
  write_photo("in/b.png_large", "");
  for (const char* arguments : {"in out --photos", "in out --photos --verify"}) {
    EXPECT_EQ(upscale(arguments), 0) << said();
    EXPECT_THAT(said(), ::testing::ContainsRegex("skipping .*b.png_large"));
  }
}

TEST_F(PhotoOptions, AFolderBecomesJpeg) {
  ASSERT_EQ(upscale("in/a.png in/a.jpg --codec jpeg"), 0) << said();
  ASSERT_EQ(upscale("in out --photos --codec jpg"), 0) << said();
  EXPECT_THAT(said(), ::testing::Not(::testing::HasSubstr("warning")));
  for (const char* name : {"out/a.jpg", "out/a.png.jpg"}) {
    EXPECT_THAT(read_file(name), ::testing::StartsWith("\xff\xd8"));
  }
  EXPECT_EQ(upscale("in out --photos --codec jpg --verify"), 0) << said();
  EXPECT_EQ(upscale("in/a.png out.png --codec jpg"), 0) << said();
  EXPECT_THAT(said(), ::testing::HasSubstr("warning: --codec jpeg has no effect on out.png"));
  EXPECT_EQ(upscale("in frames --no-photos --codec jpg"), 2) << said();
  EXPECT_THAT(said(), ::testing::HasSubstr("use png, or add --photos"));
}

TEST_F(PhotoOptions, AnUnquotedPatternIsExplained) {
  write_photo("in/b.png", "");
  const auto advice = ::testing::HasSubstr("quote the pattern");
  for (const char* arguments : {"in/*.png out/", "in/*.png --out out/", "--out out/ in/* in/*"}) {
    EXPECT_EQ(upscale(arguments), 2);
    EXPECT_THAT(said(), advice);
  }
  for (const char* arguments : {"in/*.png --qiet", "in/*.png --crf x", "in/a.png my out.png"}) {
    EXPECT_EQ(upscale(arguments), 2);
    EXPECT_THAT(said(), ::testing::Not(advice));
  }
}

TEST_F(PhotoOptions, TheColourProfileIsKept) {
  constexpr int kDisplayP3 = 12, kSrgbCurve = 13;
  const std::string profile = media::make_icc_profile(kDisplayP3, kSrgbCurve);
  media::write_png(folder_ / "p3.png", media::read_image(folder_ / "in/a.png").frame, 8, {},
                   profile);
  ASSERT_EQ(upscale("p3.png out.jpg"), 0) << said();
  EXPECT_TRUE(media::read_photo(folder_ / "out.jpg").icc == profile);
}

TEST_F(PhotoOptions, TheThumbnailIsErasedAndOtherExifValuesStayInPlace) {
  const std::string description = "my holiday";
  for (const bool image_first : {false, true}) {
    for (const bool jpeg : {false, true}) {
      const std::string exif = exif_with(description, "THUMBNAIL", image_first, jpeg);
      write_photo("in/a.png", exif);
      ASSERT_EQ(upscale("in/a.png out.jpg"), 0) << said();
      EXPECT_EQ(read_file("out.jpg").find("THUMB"), std::string::npos);
      EXPECT_EQ(exif_of("out.jpg").find(description), exif.find(description));
    }
  }
}

TEST_F(PhotoOptions, LargeExifDataFitIntoAJpegWithoutTheirThumbnailOrGiveAWarning) {
  const std::string large(70000, 'x');
  write_photo("in/a.png", exif_with("my holiday", large, /*image_first=*/false));
  ASSERT_EQ(upscale("in/a.png out.jpg"), 0) << said();
  EXPECT_THAT(exif_of("out.jpg"), ::testing::EndsWith("my holiday"));
  write_photo("in/a.png", exif_with(large, "THUMBNAIL", /*image_first=*/false));
  ASSERT_EQ(upscale("in/a.png out.jpg"), 0) << said();
  EXPECT_THAT(said(), ::testing::HasSubstr("EXIF data exceed"));
  ASSERT_EQ(upscale("in/a.png out.png"), 0) << said();
  EXPECT_TRUE(exif_of("out.png").ends_with(large));
}

}  // namespace
}  // namespace oasis::jobs
