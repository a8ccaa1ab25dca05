// A TIFF's ExtraSamples tag says what its last sample means.
#include <gmock/gmock.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "../media_fixture.h"
#include "media/image/image_io.h"
#include "media/image/photo_reader.h"
#include "media/stored_bytes.h"

namespace oasis::media {
namespace {

class TiffAlpha : public MediaTest {
 protected:
  static constexpr int kAbsent = -1, kUnspecified = 0, kPremultiplied = 1, kStraight = 2;

  /// Writes `frames/1.tif`, whose colour samples are all 0.2, and whose last sample is 0.4.
  std::string tiff(int extra_sample, int samples = 4, int bits = 8) const {
    const auto bytes = static_cast<std::size_t>(bits / 8);
    std::string pixels;
    for (int i = 0; i < 8 * 8; ++i) pixels.append(bytes * (samples - 1), 51).append(bytes, 102);
    std::map<std::uint16_t, std::uint64_t> tags = {{256, 8},
                                                   {257, 8},
                                                   {258, bits},
                                                   {259, 1},
                                                   {262, samples == 4 ? 2 : 1},
                                                   {273, 8},
                                                   {277, samples},
                                                   {278, 8},
                                                   {279, pixels.size()}};
    if (extra_sample != kAbsent) tags[338] = extra_sample;
    std::string file = std::string("MM\0*", 4) + big_endian(8 + pixels.size(), 4) + pixels;
    file += big_endian(tags.size(), 2);
    for (const auto& [tag, value] : tags) {
      file += big_endian(tag, 2) + big_endian(3, 2) + big_endian(1, 4) + big_endian(value << 16, 4);
    }
    return write_file("frames/1.tif", file + big_endian(0, 4));
  }

  static Frame first_frame(const std::string& path, ReaderOptions options) {
    options.quiet = true;
    Frame frame;
    EXPECT_TRUE(VideoReader::open(path, options)->next(frame));
    return frame;
  }

  static ReaderOptions reading(Transparency transparency, const std::string& filter = "") {
    ReaderOptions options;
    options.transparency = transparency;
    options.filter = filter;
    return options;
  }

  /// Checks every way of reading `path`. `color` is its straight colour.
  void expect_pixel(const std::string& path, double color, double alpha) const {
    constexpr double tolerance = 1e-5;
    for (const std::string& input : {path, at("frames")}) {
      EXPECT_NEAR(first_frame(input, reading(Transparency::ignore)).rgb[0], 0.2, tolerance);
      EXPECT_NEAR(first_frame(input, reading(Transparency::on_black)).rgb[0], color * alpha,
                  tolerance);
      const Frame kept = first_frame(input, reading(Transparency::keep));
      EXPECT_NEAR(kept.rgb[0], color, tolerance);
      EXPECT_NEAR(kept.alpha.empty() ? 1 : kept.alpha[0], alpha, tolerance);
    }
    EXPECT_NEAR(read_on_black(path).rgb[0], color * alpha, tolerance);
    const Photo photo = read_photo(path);
    EXPECT_NEAR(photo.picture.rgb[0], color, tolerance);
    EXPECT_NEAR(photo.alpha.width == 0 ? 1 : photo.alpha.rgb[0], alpha, tolerance);
  }
};

TEST_F(TiffAlpha, MeansWhatTheTagSays) {
  for (const int samples : {4, 2}) {
    for (const int bits : {8, 16}) {
      SCOPED_TRACE(testing::Message() << samples << " samples of " << bits << " bits");
      expect_pixel(tiff(kAbsent, samples, bits), 0.2, 0.4);
      expect_pixel(tiff(kStraight, samples, bits), 0.2, 0.4);
      expect_pixel(tiff(kPremultiplied, samples, bits), 0.5, 0.4);
      expect_pixel(tiff(kUnspecified, samples, bits), 0.2, 1);
    }
  }
}

TEST_F(TiffAlpha, IsCompositedOnceBeforeAFilterThatDropsIt) {
  const ReaderOptions denoised = reading(Transparency::on_black, "hqdn3d");
  EXPECT_NEAR(first_frame(tiff(kStraight), denoised).rgb[0], 0.08, 0.01);
  EXPECT_NEAR(first_frame(tiff(kPremultiplied), denoised).rgb[0], 0.2, 0.01);
  EXPECT_NEAR(first_frame(tiff(kUnspecified), denoised).rgb[0], 0.2, 0.01);
}

}  // namespace
}  // namespace oasis::media
