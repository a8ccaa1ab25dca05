#include "media/image/exif_thumbnail.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "media/stored_bytes.h"

namespace oasis::media {
namespace {

/// A range of bytes. It may reach beyond damaged data.
struct TiffRange {
  std::size_t begin = 0;
  std::size_t end = 0;
};

/// The values of one tag.
struct TiffField {
  std::size_t offset = 0;
  std::size_t count = 0;
  std::size_t width = 0;  ///< bytes per value
};

struct TiffDirectory {
  std::map<std::uint32_t, TiffField> fields;  ///< by tag
  std::vector<TiffRange> ranges;              ///< of the IFD itself and of all its values
  std::size_t next = 0;                       ///< the offset of the next IFD, or 0
};

std::size_t tiff_number(std::string_view exif, std::size_t at, std::size_t width) {
  return stored_number(exif, at, width, exif.starts_with("II"));
}

TiffDirectory read_tiff_directory(std::string_view exif, std::size_t offset) {
  constexpr std::array<std::size_t, 14> width_of_type = {1, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8, 4};
  constexpr std::size_t entry_bytes = 12;  // tag, type, count, value or its offset
  TiffDirectory directory;
  if (offset == 0) return directory;
  const std::size_t end = offset + 2 + entry_bytes * tiff_number(exif, offset, 2);
  directory.ranges.push_back({offset, end + 4});
  directory.next = tiff_number(exif, end, 4);
  for (std::size_t entry = offset + 2; entry < std::min(end, exif.size()); entry += entry_bytes) {
    const std::size_t type = tiff_number(exif, entry + 2, 2);
    TiffField field{entry + 8, tiff_number(exif, entry + 4, 4),
                    type < width_of_type.size() ? width_of_type[type] : 1};
    if (field.count * field.width > 4) field.offset = tiff_number(exif, entry + 8, 4);
    directory.fields[static_cast<std::uint32_t>(tiff_number(exif, entry, 2))] = field;
    directory.ranges.push_back({field.offset, field.offset + field.count * field.width});
  }
  return directory;
}

/// Returns the integer values of a tag; none if it is absent.
std::vector<std::size_t> tiff_values(std::string_view exif, const TiffDirectory& directory,
                                     std::uint32_t tag) {
  std::vector<std::size_t> values;
  const auto found = directory.fields.find(tag);
  if (found == directory.fields.end() || found->second.width > 4) return values;
  const auto [offset, count, width] = found->second;
  for (std::size_t i = 0; i < count && offset + (i + 1) * width <= exif.size(); ++i) {
    values.push_back(tiff_number(exif, offset + i * width, width));
  }
  return values;
}

/// Adds the ranges of the image that an IFD points to. One without a length extends to the end.
void add_image_ranges(std::string_view exif, const TiffDirectory& directory,
                      std::vector<TiffRange>& ranges) {
  // The tags of the offsets and lengths of a JPEG stream, and of uncompressed strips.
  for (const auto& [offset_tag, length_tag] : {std::pair{0x0201U, 0x0202U}, {0x0111U, 0x0117U}}) {
    const std::vector<std::size_t> offsets = tiff_values(exif, directory, offset_tag);
    const std::vector<std::size_t> lengths = tiff_values(exif, directory, length_tag);
    for (std::size_t i = 0; i < offsets.size(); ++i) {
      if (offsets[i] == 0) continue;
      const bool has_length = i < lengths.size() && lengths[i] > 0;
      ranges.push_back({offsets[i], has_length ? offsets[i] + lengths[i] : exif.size()});
    }
  }
}

/// Returns for each of `size` bytes whether it lies in one of the ranges.
std::vector<bool> covered_bytes(std::vector<TiffRange> ranges, std::size_t size) {
  std::ranges::sort(ranges, {}, &TiffRange::begin);
  std::vector<bool> covered(size);
  std::size_t at = 0;
  for (const TiffRange& range : ranges) {
    for (at = std::max(at, range.begin); at < std::min(range.end, size); ++at) covered[at] = true;
  }
  return covered;
}

}  // namespace

void erase_exif_thumbnail(std::string& exif) {
  constexpr std::uint32_t camera_tag = 0x8769, gps_tag = 0x8825, interoperability_tag = 0xA005;
  const auto directory_at = [&exif](const TiffDirectory& parent, std::uint32_t tag) {
    const std::vector<std::size_t> offsets = tiff_values(exif, parent, tag);
    return read_tiff_directory(exif, offsets.empty() ? 0 : offsets.front());
  };
  const TiffDirectory first = read_tiff_directory(exif, tiff_number(exif, 4, 4));
  const TiffDirectory camera = directory_at(first, camera_tag);
  std::vector<TiffRange> values = {{0, 8}};  // the TIFF header
  for (const TiffDirectory& directory :
       {first, camera, directory_at(first, gps_tag), directory_at(camera, interoperability_tag)}) {
    values.insert(values.end(), directory.ranges.begin(), directory.ranges.end());
  }

  // Some cameras chain a larger preview after the thumbnail. The limit ends a circular chain.
  constexpr int most_images = 4;
  std::vector<TiffRange> images;
  std::size_t next = first.next;
  for (int i = 0; i < most_images && next != 0; ++i) {
    const TiffDirectory directory = read_tiff_directory(exif, next);
    const std::size_t before = images.size();
    add_image_ranges(exif, directory, images);
    // Without an image, the link may be stale and point at a maker note's data.
    if (images.size() == before) break;
    images.insert(images.end(), directory.ranges.begin(), directory.ranges.end());
    next = directory.next;
  }

  // Damaged offsets may make the thumbnail overlap other values, which must survive.
  const std::vector<bool> kept = covered_bytes(std::move(values), exif.size());
  const std::vector<bool> erased = covered_bytes(std::move(images), exif.size());
  std::size_t end = exif.size();
  bool only_zeros_follow = true;
  for (std::size_t at = exif.size(); at-- > 0;) {
    if (erased[at] && !kept[at]) exif[at] = '\0';
    only_zeros_follow = only_zeros_follow && !kept[at] && exif[at] == '\0';
    if (only_zeros_follow && erased[at]) end = at;
  }
  exif.resize(end);
}

}  // namespace oasis::media
