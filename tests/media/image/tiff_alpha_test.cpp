// A TIFF's ExtraSamples tag says what its last sample means.
#include <gmock/gmock.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "../media_fixture.h"
#include "media/image/image_io.h"
#include "media/image/photo_reader.h"
#include "media/stored_bytes.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

class TiffAlpha : public MediaTest {
 protected:
  static constexpr int kAbsent = -1, kUnspecified = 0, kPremultiplied = 1, kStraight = 2;
  static constexpr int kGray = 1, kRgb = 2;  // values of PhotometricInterpretation

  /// Writes `frames/1.tif`, whose last sample is 0.4, and whose other samples are all 0.2.
  std::string tiff(int photometric, int samples, int bits, const std::vector<int>& extra) const {
    const auto bytes = static_cast<std::size_t>(bits / 8);
    std::string data;
    for (int i = 0; i < 8 * 8; ++i) data.append(bytes * (samples - 1), 51).append(bytes, 102);
    std::map<std::uint16_t, std::vector<int>> tags = {
        {256, {8}},       {257, {8}},           {258, {bits}},
        {259, {1}},       {262, {photometric}}, {273, {8}},
        {277, {samples}}, {278, {8}},           {279, {static_cast<int>(data.size())}}};
    if (!extra.empty()) tags[338] = extra;
    std::string directory = big_endian(tags.size(), 2);
    for (const auto& [tag, values] : tags) {
      std::string list;
      for (const int value : values) list += big_endian(value, 2);
      if (list.size() > 4) {  // The entry then holds the offset of the list.
        const std::size_t offset = 8 + data.size();
        data += std::exchange(list, big_endian(offset, 4));
      }
      list.resize(4);
      directory += big_endian(tag, 2) + big_endian(3, 2) + big_endian(values.size(), 4) + list;
    }
    return write_file("frames/1.tif", std::string("MM\0*", 4) + big_endian(8 + data.size(), 4) +
                                          data + directory + big_endian(0, 4));
  }

  /// The same for RGB or gray with one extra sample.
  std::string tiff(int extra_sample, int samples = 4, int bits = 8) const {
    return tiff(samples == 4 ? kRgb : kGray, samples, bits,
                extra_sample == kAbsent ? std::vector<int>() : std::vector{extra_sample});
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

TEST_F(TiffAlpha, TheLastOfThreeExtraSamplesMeansWhatTheTagSays) {
  expect_pixel(tiff(kGray, 4, 8, {kUnspecified, kUnspecified, kUnspecified}), 0.2, 1);
  expect_pixel(tiff(kGray, 4, 8, {kStraight, kUnspecified, kUnspecified}), 0.2, 1);
  expect_pixel(tiff(kGray, 4, 8, {kUnspecified, kUnspecified, kStraight}), 0.2, 0.4);
  expect_pixel(tiff(kGray, 4, 16, {kUnspecified, kUnspecified, kPremultiplied}), 0.5, 0.4);
}

TEST_F(TiffAlpha, RgbWithTwoExtraSamplesIsCalledUnsupported) {
  const std::string path = tiff(kRgb, 5, 8, {kStraight, kUnspecified});
  const auto is_unsupported = testing::ThrowsMessage<Error>(testing::HasSubstr("not supported"));
  EXPECT_THAT([&] { read_photo(path); }, is_unsupported);
  EXPECT_THAT([&] { VideoReader::open(path); }, is_unsupported);
  EXPECT_THAT([&] { VideoReader::open(at("frames")); }, is_unsupported);
}

TEST_F(TiffAlpha, IsCompositedOnceBeforeAFilterThatDropsIt) {
  const ReaderOptions denoised = reading(Transparency::on_black, "hqdn3d");
  EXPECT_NEAR(first_frame(tiff(kStraight), denoised).rgb[0], 0.08, 0.01);
  EXPECT_NEAR(first_frame(tiff(kPremultiplied), denoised).rgb[0], 0.2, 0.01);
  EXPECT_NEAR(first_frame(tiff(kUnspecified), denoised).rgb[0], 0.2, 0.01);
}

}  // namespace
}  // namespace oasis::media
