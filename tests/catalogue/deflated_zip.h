#pragma once

#include <zlib.h>

#include <cstdint>
#include <string>

namespace oasis::catalogue {

/// A zip file with one compressed member, as pip's wheels are.
inline std::string deflated_zip(const std::string& name, const std::string& bytes) {
  uLongf packed_size = ::compressBound(bytes.size());
  std::string packed(packed_size, '\0');
  const auto* data = reinterpret_cast<const Bytef*>(bytes.data());
  ::compress(reinterpret_cast<Bytef*>(packed.data()), &packed_size, data, bytes.size());
  // Zip has the bare stream: without zlib's header of 2 bytes and its checksum of 4.
  packed = packed.substr(2, packed_size - 6);

  const auto number = [](std::uint64_t value, int count) {
    std::string text;
    for (int i = 0; i < count; ++i, value >>= 8U) text += static_cast<char>(value);
    return text;
  };
  const std::string common = number(20, 2) + number(0, 2) + number(8, 2) + number(0, 4) +
                             number(::crc32(0, data, static_cast<uInt>(bytes.size())), 4) +
                             number(packed.size(), 4) + number(bytes.size(), 4) +
                             number(name.size(), 2) + number(0, 2);
  const std::string local = "PK\x03\x04" + common + name + packed;
  const std::string entry = "PK\x01\x02" + number(20, 2) + common + number(0, 14) + name;
  return local + entry + "PK\x05\x06" + number(0, 4) + number(1, 2) + number(1, 2) +
         number(entry.size(), 4) + number(local.size(), 4) + number(0, 2);
}

}  // namespace oasis::catalogue
