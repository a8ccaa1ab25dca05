#include "media/color/icc_profile.h"

extern "C" {
#include <libavutil/csp.h>
#include <libavutil/pixdesc.h>
}

#include <fmt/format.h>

#include <cmath>
#include <opencv2/core.hpp>
#include <utility>
#include <vector>

#include "media/stored_bytes.h"

// The ICC profile format is specified in https://www.color.org/specification/ICC.1-2022-05.pdf
namespace oasis::media {
namespace {

constexpr std::size_t kIccHeaderBytes = 128;
constexpr std::size_t kIccColorSpace = 16;  // offset in the header

cv::Vec3d d50_white() { return {0.9642, 1.0, 0.8249}; }

/// Encodes the values in ICC's fixed-point format, s15Fixed16Number.
std::string icc_numbers(const std::vector<double>& values) {
  std::string bytes;
  for (const double value : values) {
    bytes += big_endian(static_cast<std::uint64_t>(std::llround(value * 65536)), 4);
  }
  return bytes;
}

std::string icc_element(const char* type, const std::string& contents) {
  return std::string(type).append(big_endian(0, 4)).append(contents);
}

std::string icc_xyz(const cv::Vec3d& xyz) {
  return icc_element("XYZ ", icc_numbers({xyz[0], xyz[1], xyz[2]}));
}

std::string icc_text(const std::string& ascii) {
  constexpr int record_bytes = 12, text_offset = 28;
  std::string contents = big_endian(1, 4) + big_endian(record_bytes, 4) + "enUS" +
                         big_endian(2 * ascii.size(), 4) + big_endian(text_offset, 4);
  for (const char letter : ascii) contents += big_endian(static_cast<unsigned char>(letter), 2);
  return icc_element("mluc", contents);
}

/// Returns the gamma of a pure power-law transfer function, or 0 for one that is displayed as sRGB.
double plain_gamma(int transfer) {
  switch (transfer) {
    case AVCOL_TRC_LINEAR:
      return 1;
    case AVCOL_TRC_GAMMA22:
      return 2.2;
    case AVCOL_TRC_SMPTE428:
      return 2.6;
    case AVCOL_TRC_GAMMA28:
      return 2.8;
    default:
      return 0;
  }
}

std::string icc_curve(int transfer) {
  const double gamma = plain_gamma(transfer);
  if (gamma > 0) return icc_element("para", big_endian(0, 4) + icc_numbers({gamma}));
  return icc_element("para", big_endian(3, 2) + big_endian(0, 2) +
                                 icc_numbers({2.4, 1 / 1.055, 0.055 / 1.055, 1 / 12.92, 0.04045}));
}

cv::Vec3d xyz_of(const AVCIExy& point) {
  const double x = av_q2d(point.x), y = av_q2d(point.y);
  return {x, y, 1 - x - y};
}

/// The Bradford adaptation from a white point to D50 (annex E).
cv::Matx33d adaptation_to_d50(const cv::Vec3d& white) {
  const cv::Matx33d cones(0.8951, 0.2664, -0.1614, -0.7502, 1.7135, 0.0367, 0.0389, -0.0685,
                          1.0296);
  const cv::Vec3d from = cones * white, to = cones * d50_white();
  const cv::Vec3d gains(to[0] / from[0], to[1] / from[1], to[2] / from[2]);
  return cones.inv() * cv::Matx33d::diag(gains) * cones;
}

/// Builds an ICC 4.3 display profile from (signature, data) tags.
std::string assemble_profile(const std::vector<std::pair<std::string, std::string>>& tags) {
  const std::size_t first_element = kIccHeaderBytes + 4 + 12 * tags.size();
  std::string table = big_endian(tags.size(), 4), elements;
  for (const auto& [name, element] : tags) {
    table.append(name).append(big_endian(first_element + elements.size(), 4));
    table.append(big_endian(element.size(), 4));
    elements.append(element).append((4 - element.size() % 4) % 4, '\0');
  }
  std::string header = big_endian(first_element + elements.size(), 4) + big_endian(0, 4) +
                       big_endian(0x04300000, 4) + "mntrRGB XYZ ";
  for (const unsigned date : {2022U, 1U, 1U, 0U, 0U, 0U}) header += big_endian(date, 2);
  header.append("acsp").resize(68);
  const cv::Vec3d white = d50_white();
  header.append(icc_numbers({white[0], white[1], white[2]})).resize(kIccHeaderBytes);
  return header + table + elements;
}

}  // namespace

std::string make_icc_profile(int primaries, int transfer) {
  if (transfer == AVCOL_TRC_SMPTE2084 || transfer == AVCOL_TRC_ARIB_STD_B67) return {};
  const auto code = static_cast<AVColorPrimaries>(primaries);
  const AVColorPrimariesDesc* gamut = av_csp_primaries_desc_from_id(code);
  if (gamut == nullptr || (code == AVCOL_PRI_BT709 && transfer != AVCOL_TRC_LINEAR)) return {};
  const cv::Vec3d white = xyz_of(gamut->wp) / av_q2d(gamut->wp.y);
  const cv::Vec3d red = xyz_of(gamut->prim.r), green = xyz_of(gamut->prim.g),
                  blue = xyz_of(gamut->prim.b);
  const cv::Matx33d columns(red[0], green[0], blue[0], red[1], green[1], blue[1], red[2], green[2],
                            blue[2]);
  const cv::Vec3d weights = columns.inv() * white;
  const cv::Matx33d adaptation = adaptation_to_d50(white);
  const std::string curve = icc_curve(transfer);
  return assemble_profile({
      {"desc", icc_text(fmt::format("H.273 primaries {}, transfer {}", primaries, transfer))},
      {"cprt", icc_text("No copyright")},
      {"wtpt", icc_xyz(d50_white())},
      {"chad", icc_element("sf32", icc_numbers({adaptation.val, adaptation.val + 9}))},
      {"rXYZ", icc_xyz(adaptation * (red * weights[0]))},
      {"gXYZ", icc_xyz(adaptation * (green * weights[1]))},
      {"bXYZ", icc_xyz(adaptation * (blue * weights[2]))},
      {"rTRC", curve},
      {"gTRC", curve},
      {"bTRC", curve},
  });
}

bool is_gray_profile(const std::string& profile) {
  return profile.find("GRAY", kIccColorSpace) == kIccColorSpace;
}

bool is_rgb_profile(const std::string& profile) {
  return profile.find("RGB ", kIccColorSpace) == kIccColorSpace;
}

bool is_srgb_profile(const std::string& profile) {
  std::string text = profile;
  std::erase(text, '\0');  // descriptions are ASCII or UTF-16
  return text.find("sRGB") != std::string::npos && text.find("inear") == std::string::npos;
}

}  // namespace oasis::media
