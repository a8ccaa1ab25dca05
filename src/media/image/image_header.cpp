#include "media/image/image_header.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <limits>
#include <numeric>
#include <string_view>
#include <utility>

#include "core/files/input_limits.h"
#include "media/image/exif.h"
#include "media/image/heif_reader.h"
#include "media/stored_bytes.h"

namespace oasis::media {
namespace {

using std::string_view_literals::operator""sv;

constexpr auto kExifMark = "Exif\0\0"sv;
constexpr double kCentimetresPerInch = 2.54;

void pass_over(std::istream& file, std::int64_t count) { file.seekg(count, std::ios::cur); }

int big(std::string_view bytes, std::size_t at, std::size_t count) {
  return static_cast<int>(stored_number(bytes, at, count, false));
}

int little(std::string_view bytes, std::size_t at, std::size_t count) {
  return static_cast<int>(stored_number(bytes, at, count, true));
}

void take_aspect(int x, int y, PictureHeader& header) {
  if (x > 0 && y > 0) header.sample_aspect = {x / std::gcd(x, y), y / std::gcd(x, y)};
}

void take_exif(std::string data, PictureHeader& header) {
  if (data.starts_with(kExifMark)) data.erase(0, kExifMark.size());
  header.exif = std::move(data);
  header.has_exif = true;
  header.orientation = exif_orientation(header.exif);
}

// A JPEG file consists of segments with a marker, a length and data (ITU-T T.81, annex B).
void read_jpeg(std::istream& file, PictureHeader& header) {
  file.seekg(2);
  while (file && file.get() == 0xFF) {
    int mark = 0xFF;
    while (mark == 0xFF) mark = file.get();
    const bool is_scan_or_end = mark == 0xDA || mark == 0xD9;
    if (!file || is_scan_or_end) return;
    const int length = big(take(file, 2), 0, 2) - 2;
    if (length < 0) return;
    const bool is_frame =
        0xC0 <= mark && mark <= 0xCF && mark != 0xC4 && mark != 0xC8 && mark != 0xCC;
    if (!is_frame && mark != 0xE0 && mark != 0xE1) {
      pass_over(file, length);
      continue;
    }
    const std::string data = take(file, static_cast<std::size_t>(length));
    if (is_frame) {
      header.height = big(data, 1, 2);
      header.width = big(data, 3, 2);
    } else if (data.starts_with("JFIF\0"sv)) {
      const int unit = big(data, 7, 1);  // 0 means that only the pixel aspect ratio is given
      const double factor = unit == 1 ? 1 : unit == 2 ? kCentimetresPerInch : 0;
      header.resolution = {factor * big(data, 8, 2), factor * big(data, 10, 2)};
      if (unit == 0) take_aspect(big(data, 8, 2), big(data, 10, 2), header);
    } else if (data.starts_with(kExifMark) && !header.has_exif) {
      take_exif(data, header);
    }
  }
}

// A PNG file consists of chunks with a length, type, data and checksum
// (https://www.w3.org/TR/png-3/). Parsing stops at the first IDAT chunk: there may be thousands,
// and programs write their metadata before them.
void read_png(std::istream& file, PictureHeader& header) {
  file.seekg(8);
  while (true) {
    const std::string start = take(file, 8);
    if (start.size() < 8 || start.ends_with("IDAT")) return;
    const std::int64_t length = stored_number(start, 0, 4, false);
    const std::string type = start.substr(4);
    const bool wanted = type == "IHDR" || type == "eXIf" || type == "acTL" || type == "pHYs";
    if (wanted && length < (1 << 24)) {
      const std::string data = take(file, static_cast<std::size_t>(length));
      if (type == "IHDR") header.width = big(data, 0, 4), header.height = big(data, 4, 4);
      if (type == "eXIf") take_exif(data, header);
      if (type == "acTL") header.animated = big(data, 0, 4) > 1;
      if (type == "pHYs" && big(data, 8, 1) == 1) {
        header.resolution = {big(data, 0, 4) / kInchesPerMetre, big(data, 4, 4) / kInchesPerMetre};
      } else if (type == "pHYs") {
        take_aspect(big(data, 0, 4), big(data, 4, 4), header);
      }
      pass_over(file, 4);
    } else {
      pass_over(file, length + 4);
    }
  }
}

// A WebP file consists of chunks with a type, a length and data, padded to an even size
// (https://www.rfc-editor.org/rfc/rfc9649).
void read_webp(std::istream& file, PictureHeader& header) {
  file.seekg(12);
  while (true) {
    const std::string start = take(file, 8);
    if (start.size() < 8) return;
    const std::int64_t length = stored_number(start, 4, 4, true);
    const std::int64_t padded = length + length % 2;
    if (start.starts_with("EXIF") && length < (1 << 24)) {
      take_exif(take(file, static_cast<std::size_t>(length)), header);
      pass_over(file, padded - length);
      continue;
    }
    const std::string data =
        take(file, static_cast<std::size_t>(std::min<std::int64_t>(padded, 10)));
    if (start.starts_with("VP8X")) {
      header.animated = (little(data, 0, 1) & 2) != 0;
      header.width = little(data, 4, 3) + 1;
      header.height = little(data, 7, 3) + 1;
    } else if (start.starts_with("VP8L") && header.width == 0) {
      header.width = (little(data, 1, 2) & 0x3FFF) + 1;
      header.height = ((little(data, 2, 3) >> 6) & 0x3FFF) + 1;
    } else if (start.starts_with("VP8 ") && header.width == 0) {
      header.width = little(data, 6, 2) & 0x3FFF;
      header.height = little(data, 8, 2) & 0x3FFF;
    }
    pass_over(file, padded - static_cast<std::int64_t>(data.size()));
  }
}

/// Reads only the first IFD of a TIFF file, which may be at any offset.
void read_tiff(std::istream& file, PictureHeader& header) {
  constexpr std::uint32_t width = 0x0100, height = 0x0101, camera = 0x8769, tile_width = 0x0142;
  file.seekg(0);
  std::string tiff = take(file, 8);
  const bool lowest_first = tiff.starts_with("II");
  file.seekg(stored_number(tiff, 4, 4, lowest_first));
  tiff.replace(4, 4, lowest_first ? "\x08\0\0\0"sv : "\0\0\0\x08"sv);
  const std::string entries = take(file, 2);
  tiff += entries + take(file, std::size_t{12} * stored_number(entries, 0, 2, lowest_first));
  header.width = static_cast<int>(exif_number(tiff, width));
  header.height = static_cast<int>(exif_number(tiff, height));
  header.orientation = exif_orientation(tiff);
  header.has_exif = exif_number(tiff, camera) != 0;
  header.tiled = exif_number(tiff, tile_width) != 0;
  const auto bytes_at = [&](std::size_t offset, std::size_t count) {
    file.clear();
    file.seekg(static_cast<std::streamoff>(offset));
    return take(file, count);
  };
  header.alpha_kind = tiff_alpha_kind(tiff, bytes_at);
  constexpr std::uint32_t samples = 0x0115, photometric = 0x0106, cmyk = 5;
  header.too_many_channels =
      exif_number(tiff, samples) > (exif_number(tiff, photometric) == cmyk ? 5U : 4U);

  constexpr std::uint32_t x_resolution = 0x011A, y_resolution = 0x011B, resolution_unit = 0x0128;
  // ResolutionUnit 1 means no unit, and 3 centimetres. The default is inches.
  const std::uint32_t unit = exif_number(tiff, resolution_unit);
  const auto per_inch = [&](std::uint32_t tag) {
    const std::uint32_t offset = exif_number(tiff, tag);
    const std::string fraction = bytes_at(offset, 8);
    const double denominator = stored_number(fraction, 4, 4, lowest_first);
    if (offset == 0 || denominator == 0 || unit == 1) return 0.0;
    return (unit == 3 ? kCentimetresPerInch : 1) * stored_number(fraction, 0, 4, lowest_first) /
           denominator;
  };
  header.resolution = {per_inch(x_resolution), per_inch(y_resolution)};
}

/// Reads a PNM header: a magic number such as "P6", the width and the height, separated by white
/// space and comments.
void read_pnm(std::istream& file, PictureHeader& header) {
  file.seekg(2);
  for (int* side : {&header.width, &header.height}) {
    while (file >> std::ws && file.peek() == '#') file.ignore(1 << 20, '\n');
    file >> *side;
  }
}

}  // namespace

PictureHeader read_picture_header(const std::filesystem::path& path) {
  PictureHeader header;
  std::ifstream file(path, std::ios::binary);
  const std::string start = take(file, 46);
  file.clear();
  if (start.starts_with("\xFF\xD8")) {
    read_jpeg(file, header);
  } else if (start.starts_with("\x89PNG")) {
    read_png(file, header);
  } else if (start.starts_with("RIFF") && start.find("WEBP") == 8) {
    read_webp(file, header);
  } else if (start.starts_with("II*\0"sv) || start.starts_with("MM\0*"sv)) {
    read_tiff(file, header);
  } else if (start.starts_with("BM") && little(start, 14, 4) == 12) {  // an OS/2 BMP header
    header.width = little(start, 18, 2);
    header.height = little(start, 20, 2);
  } else if (start.starts_with("BM")) {
    header.width = little(start, 18, 4);
    // A negative height means top-down rows. Clamp first, because std::abs(INT_MIN) overflows.
    header.height = std::abs(std::max(little(start, 22, 4), -std::numeric_limits<int>::max()));
    header.resolution = {little(start, 38, 4) / kInchesPerMetre,
                         little(start, 42, 4) / kInchesPerMetre};
  } else if (start.size() > 2 && start[0] == 'P' && '1' <= start[1] && start[1] <= '6') {
    read_pnm(file, header);
  } else if (!heif_kind(path).empty()) {
    read_heif_header(path, header);
    header.animated = start.find("ftypavis") == 4;
  }
  return header;
}

std::string explain_oversized(const std::filesystem::path& path, const PictureHeader& header) {
  const auto width = static_cast<std::uint32_t>(header.width);
  const auto height = static_cast<std::uint32_t>(header.height);
  const std::size_t most_rows = (limits::kImagePixels - 1) / (width + limits::kImageMargin);
  if (height + limits::kImageMargin <= most_rows) return {};
  return fmt::format(
      "{} is an image of {}x{}, beyond the limit of about 264 million pixels (16255x16255): split "
      "it into smaller images",
      path.string(), width, height);
}

}  // namespace oasis::media
