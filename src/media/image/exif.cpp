#include "media/image/exif.h"

#include <algorithm>

#include "media/image/exif_thumbnail.h"
#include "media/stored_bytes.h"

namespace oasis::media {
namespace {

constexpr std::uint32_t kShort = 3, kLong = 4;  // the TIFF types of 2-byte and 4-byte integers
constexpr std::uint32_t kWidth = 0x0100, kHeight = 0x0101, kOrientation = 0x0112;
constexpr std::uint32_t kCameraDirectory = 0x8769, kCameraWidth = 0xA002, kCameraHeight = 0xA003;
constexpr std::size_t kEntryBytes = 12;  // tag, type, count, value

std::uint32_t number(std::string_view exif, std::size_t at, std::size_t count) {
  return stored_number(exif, at, count, exif.starts_with("II"));
}

void put_number(std::string& exif, std::size_t at, std::size_t count, std::uint32_t value) {
  const bool lowest_first = exif.starts_with("II");
  for (std::size_t i = 0; i < count; ++i) {
    exif[at + (lowest_first ? i : count - 1 - i)] = static_cast<char>(value >> (8 * i));
  }
}

/// Returns the offset of a tag's entry in the IFD at offset `directory`, or 0 if it is absent.
std::size_t find_entry(std::string_view exif, std::size_t directory, std::uint32_t tag) {
  const std::size_t entries = number(exif, directory, 2);
  for (std::size_t i = 0; i < entries; ++i) {
    const std::size_t entry = directory + 2 + kEntryBytes * i;
    if (entry + kEntryBytes > exif.size()) break;
    if (number(exif, entry, 2) == tag) return entry;
  }
  return 0;
}

std::uint32_t value_of(std::string_view exif, std::size_t entry) {
  if (entry == 0) return 0;
  return number(exif, entry + 8, number(exif, entry + 2, 2) == kShort ? 2 : 4);
}

void set_value(std::string& exif, std::size_t entry, std::uint32_t type, std::uint32_t value) {
  if (entry == 0) return;
  put_number(exif, entry + 2, 2, type);
  put_number(exif, entry + 8, 4, 0);
  put_number(exif, entry + 8, type == kShort ? 2 : 4, value);
}

}  // namespace

std::uint32_t exif_number(std::string_view exif, std::uint32_t tag, std::uint32_t absent) {
  const std::size_t entry = find_entry(exif, number(exif, 4, 4), tag);
  return entry == 0 ? absent : value_of(exif, entry);
}

std::uint32_t exif_last_number(std::string_view exif, std::uint32_t tag, std::uint32_t absent,
                               const ReadBytes& read) {
  const std::size_t entry = find_entry(exif, number(exif, 4, 4), tag);
  if (entry == 0) return absent;
  const std::size_t size = number(exif, entry + 2, 2) == kShort ? 2 : 4;
  const std::size_t last = size * (std::max(number(exif, entry + 4, 4), 1U) - 1);
  if (last + size <= 4) return number(exif, entry + 8 + last, size);
  const std::string value = read(number(exif, entry + 8, 4) + last, size);
  return stored_number(value, 0, size, exif.starts_with("II"));
}

Orientation exif_orientation(std::string_view exif) {
  constexpr Orientation known[] = {{},
                                   {},
                                   {false, true, false},
                                   {false, true, true},
                                   {false, false, true},
                                   {true, false, false},
                                   {true, true, false},
                                   {true, true, true},
                                   {true, false, true}};
  const std::uint32_t value = exif_number(exif, kOrientation);
  return value < std::size(known) ? known[value] : Orientation();
}

std::string upright_exif(std::string exif, int width, int height) {
  const std::size_t first = number(exif, 4, 4);
  const std::size_t next = first + 2 + kEntryBytes * number(exif, first, 2);
  if (first == 0 || next + 4 > exif.size()) return {};
  erase_exif_thumbnail(exif);
  put_number(exif, next, 4, 0);  // unlinks the thumbnail's IFD
  const auto wide = static_cast<std::uint32_t>(width), high = static_cast<std::uint32_t>(height);
  set_value(exif, find_entry(exif, first, kOrientation), kShort, 1);
  set_value(exif, find_entry(exif, first, kWidth), kLong, wide);
  set_value(exif, find_entry(exif, first, kHeight), kLong, high);
  const std::size_t camera = value_of(exif, find_entry(exif, first, kCameraDirectory));
  if (camera == 0) return exif;
  set_value(exif, find_entry(exif, camera, kCameraWidth), kLong, wide);
  set_value(exif, find_entry(exif, camera, kCameraHeight), kLong, high);
  return exif;
}

}  // namespace oasis::media
