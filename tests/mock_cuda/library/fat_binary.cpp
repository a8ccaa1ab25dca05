#include "fat_binary.h"

#include <algorithm>
#include <cstdint>
#include <cstring>

namespace mock {
namespace {

// The leading fields of nvcc's structures. Only `Wrapper` is declared in a CUDA toolkit header.
struct Wrapper {
  std::int32_t magic, version;
  const char* fat_binary;
};

struct Header {
  std::uint32_t magic;
  std::uint16_t version, header_bytes;
  std::uint64_t entries_bytes;
};

struct Entry {
  std::uint16_t kind, version;
  std::uint32_t header_bytes;
  std::uint64_t code_bytes;
  std::uint32_t unused[3];
  std::int32_t architecture;
};

constexpr std::uint16_t kPtx = 1;

template <class T>
T read_at(const void* address) {
  T value{};
  std::memcpy(&value, address, sizeof value);
  return value;
}

}  // namespace

int best_architecture(const void* wrapper, int architecture) {
  const char* position = read_at<Wrapper>(wrapper).fat_binary;
  const auto header = read_at<Header>(position);
  position += header.header_bytes;
  const char* end = position + header.entries_bytes;
  int best = 0;
  while (position < end) {
    const auto entry = read_at<Entry>(position);
    // Machine code runs within one major version, PTX on every later one too.
    const bool compatible = entry.kind == kPtx || entry.architecture / 10 == architecture / 10;
    if (compatible && entry.architecture <= architecture) best = std::max(best, entry.architecture);
    position += entry.header_bytes + entry.code_bytes;
  }
  return best;
}

}  // namespace mock
