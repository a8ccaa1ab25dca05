#pragma once

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>

/// Helpers for parsing and writing binary file formats.
namespace oasis::media {

/// Reads an unsigned integer of `count` bytes at offset `at`, little-endian if `lowest_first` and
/// otherwise big-endian. Returns 0 if it is out of bounds.
inline std::uint32_t stored_number(std::string_view bytes, std::size_t at, std::size_t count,
                                   bool lowest_first) {
  if (at > bytes.size() || count > bytes.size() - at) return 0;
  std::uint32_t value = 0;
  for (std::size_t i = 0; i < count; ++i) {
    const char byte = bytes[at + (lowest_first ? count - 1 - i : i)];
    value = value << 8 | static_cast<std::uint8_t>(byte);
  }
  return value;
}

/// Encodes the lowest `count` bytes of `value` in big-endian order.
inline std::string big_endian(std::uint64_t value, int count) {
  std::string bytes;
  while (count-- > 0) bytes += static_cast<char>(value >> (8 * count));
  return bytes;
}

/// Reads the next `count` bytes of a file, or fewer at its end.
inline std::string take(std::istream& file, std::size_t count) {
  std::string bytes(count, '\0');
  file.read(bytes.data(), static_cast<std::streamsize>(count));
  bytes.resize(static_cast<std::size_t>(file.gcount()));
  return bytes;
}

/// The first or last bytes of a file, fewer if it is shorter; none if it cannot be read.
inline std::string first_bytes(const std::filesystem::path& path, std::size_t count) {
  std::ifstream file(path, std::ios::binary);
  return take(file, count);
}
inline std::string last_bytes(const std::filesystem::path& path, std::size_t count) {
  std::ifstream file(path, std::ios::binary | std::ios::ate);
  file.seekg(std::max<std::streamoff>(0, file.tellg() - static_cast<std::streamoff>(count)));
  return take(file, count);
}

}  // namespace oasis::media
