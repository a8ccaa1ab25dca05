#include <fmt/format.h>
#include <gmock/gmock.h>

#include "../media_fixture.h"
#include "media/color/icc_profile.h"
#include "media/image/image_io.h"
#include "media/image/photo_reader.h"
#include "media/image/result_image.h"
#include "media/stored_bytes.h"

namespace oasis::media {
namespace {

class ColorProfile : public MediaTest {
 protected:
  static constexpr int kDisplayP3 = 12, kBt2020 = 9, kSrgbCurve = 13;

  /// Writes an image of the sequence "in".
  void put(const std::string& name, const std::string& icc) {
    std::filesystem::create_directories(at("in"));
    Frame frame;
    frame.resize(16, 16);
    std::fill(frame.rgb.begin(), frame.rgb.end(), 0.4F);
    if (name.ends_with(".jpg")) return write_jpeg(at("in/" + name), frame, 95, icc);
    write_png(at("in/" + name), frame, 8, {}, icc);
  }

  /// An AVIF of the color (192, 64, 48).
  std::string avif(const std::string& conversion, const std::string& tags) {
    return make("a.avif", "-f lavfi -i color=0xC04030:s=64x64,format=rgb24 -frames:v 1 -vf scale=" +
                              conversion + " -c:v libaom-av1 -crf 0 -cpu-used 8 " + tags);
  }

  /// Returns coordinate `index` of an ICC tag of type XYZ.
  static double coordinate(const std::string& profile, const char* tag, std::size_t index) {
    const std::size_t element = stored_number(profile, profile.find(tag) + 4, 4, false);
    const std::uint32_t fixed = stored_number(profile, element + 8 + 4 * index, 4, false);
    return static_cast<std::int32_t>(fixed) / 65536.0;
  }
};

TEST_F(ColorProfile, EachImageOfASequenceKeepsItsOwn) {
  const std::vector<std::string> profiles = {make_icc_profile(kDisplayP3, kSrgbCurve), "",
                                             make_icc_profile(kBt2020, kSrgbCurve)};
  put("1.png", profiles[0]);
  put("2.png", profiles[1]);
  put("3.jpg", profiles[2]);
  copy(at("in"), at("out"));
  for (std::size_t i = 0; i < profiles.size(); ++i) {
    const std::string image = at("out/00000" + std::to_string(i + 1) + ".png");
    EXPECT_EQ(read_photo(image).icc, profiles[i]) << image;
    EXPECT_TRUE(is_result_image(image)) << "--overwrite would refuse " << image;
  }
  WriterOptions options;
  options.range = PtsRange{2, 3};
  copy(at("in"), at("last"), options);
  EXPECT_EQ(read_photo(at("last/000001.png")).icc, profiles[2]);
}

TEST_F(ColorProfile, AGrayscaleProfileKeepsAGrayscaleImage) {
  const std::string profile = make_icc_profile(kDisplayP3, kSrgbCurve).replace(16, 4, "GRAY");
  put("1.png", profile);
  copy(at("in"), at("out"));
  const Photo result = read_photo(at("out/000001.png"));
  EXPECT_TRUE(result.gray);
  EXPECT_EQ(result.icc, profile);
  EXPECT_NEAR(result.picture.rgb[0], 0.4, 0.003);
}

TEST_F(ColorProfile, OutputsWithoutProfilesWarn) {
  put("1.png", make_icc_profile(kDisplayP3, kSrgbCurve));
  const auto warning = testing::ElementsAre(testing::HasSubstr("ICC profile"));
  copy(at("in"), at("a.mkv"));
  EXPECT_THAT(writer_warnings_, warning);
  WriterOptions options;
  options.codec = "exr";
  copy(at("in"), at("exr"), options);
  EXPECT_THAT(writer_warnings_, warning);
  put("1.png", make_icc_profile(kDisplayP3, kSrgbCurve).replace(84, 4, "sRGB"));
  copy(at("in"), at("b.mkv"));
  EXPECT_THAT(writer_warnings_, testing::IsEmpty()) << "nothing is lost of sRGB";
}

TEST_F(ColorProfile, AvifHasItsColorsInAnyRangeAndMatrix) {
  for (const std::string range : {"tv", "pc"}) {
    for (const std::string matrix : {"bt709", "smpte170m"}) {
      for (const std::string format : {"yuv420p", "yuv444p10le"}) {
        const Photo photo = read_photo(
            avif(fmt::format("out_range={}:out_color_matrix={},format={}", range, matrix, format),
                 fmt::format("-color_range {} -colorspace {} -color_primaries bt709 -color_trc "
                             "iec61966-2-1",
                             range, matrix)));
        SCOPED_TRACE(fmt::format("{} {} {}", range, matrix, format));
        EXPECT_NEAR(255 * photo.picture.plane(0)[0], 192, 3);
        EXPECT_NEAR(255 * photo.picture.plane(1)[0], 64, 3);
        EXPECT_NEAR(255 * photo.picture.plane(2)[0], 48, 3);
        EXPECT_EQ(photo.icc, "");
      }
    }
  }
}

TEST_F(ColorProfile, UntaggedAvifHasItsColors) {
  const Photo photo = read_photo(avif("64:64,format=yuv420p", ""));
  EXPECT_NEAR(255 * photo.picture.plane(0)[0], 192, 3);
  EXPECT_NEAR(255 * photo.picture.plane(2)[0], 48, 3);
}

TEST_F(ColorProfile, GrayscaleAvifHasItsLevel) {
  for (const std::string range : {"tv", "pc"}) {
    const std::string format = range == "tv" ? "yuv420p,extractplanes=y" : "gray";
    const Photo photo = read_photo(
        make("a.avif", fmt::format("-f lavfi -i color=0x202020:s=64x64,format=rgb24,format={0},"
                                   "setparams=range={1}:color_primaries=bt709:color_trc=bt709:"
                                   "colorspace=bt709 -frames:v 1 -c:v libaom-av1 -crf 0 "
                                   "-color_range {1} -colorspace bt709 -color_primaries bt709 "
                                   "-color_trc bt709",
                                   format, range)));
    EXPECT_NEAR(255 * photo.picture.rgb[0], 32, 2) << range;
  }
}

TEST_F(ColorProfile, PrimariesOfAvifBecomeAProfile) {
  const std::string profile =
      read_photo(avif("out_range=pc:out_color_matrix=bt709,format=yuv444p,"
                      "setparams=color_primaries=smpte432:color_trc=iec61966-2-1",
                      "-color_range pc -colorspace bt709"))
          .icc;
  ASSERT_TRUE(is_rgb_profile(profile));
  EXPECT_EQ(stored_number(profile, 0, 4, false), profile.size());
  // The colorants of Display P3, adapted to D50.
  EXPECT_NEAR(coordinate(profile, "rXYZ", 0), 0.5151, 0.001);
  EXPECT_NEAR(coordinate(profile, "rXYZ", 2), -0.0011, 0.001);
  EXPECT_NEAR(coordinate(profile, "gXYZ", 1), 0.6922, 0.001);
  EXPECT_NEAR(coordinate(profile, "bXYZ", 2), 0.7841, 0.001);
}

}  // namespace
}  // namespace oasis::media
