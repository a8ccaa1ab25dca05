#include "media/image/result_image.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "core/files/input_identity.h"
#include "media/stored_bytes.h"

namespace oasis::media {
namespace {

using std::string_view_literals::operator""sv;

// A PNG file has an 8-byte signature, a 25-byte header, and then chunks with a length, type, data
// and checksum (https://www.w3.org/TR/png-3/).
constexpr std::size_t kFirstChunk = 33;
constexpr auto kSoftware = "\0\0\0\x0etEXtSoftware\0OASIS\xec\x7a\x8e\xa9"sv;

// The name, type and size of OpenEXR's "writer" attribute, which precede its value
// (https://openexr.com/en/latest/OpenEXRFileLayout.html).
constexpr auto kWriter = "writer\0string\0\4\0\0\0"sv;
// The name is cut to four letters, the length of FFmpeg's "lavc" that it overwrites.
constexpr auto kExrSoftware = "OASI"sv;
constexpr std::size_t kExrHeader = 1024;

/// Whether the first chunk after the PNG header looks as in OASIS releases that wrote no signature:
/// an IDAT chunk with zlib level 2 to 5 (https://www.rfc-editor.org/rfc/rfc1950). Other programs
/// choose another level, or write other chunks first.
bool has_legacy_png_encoding(std::string_view chunk) {
  return chunk.substr(4, 4) == "IDAT" && (chunk[8] & 0x0F) == 8 && (chunk[9] & 0xC0) == 0x40;
}

}  // namespace

std::pair<std::string, std::string> png_signature() {
  return {std::string(kSoftware.substr(4, 4)), std::string(kSoftware.substr(8, 14))};
}

void sign_exr(std::string& exr) {
  const std::size_t at = std::string_view(exr).substr(0, kExrHeader).find(kWriter);
  if (at != std::string::npos) exr.replace(at + kWriter.size(), kExrSoftware.size(), kExrSoftware);
}

std::string name_tag(const std::filesystem::path& path) {
  return "OASIS frame " + short_hash(path.stem().string());
}

bool is_result_image(const std::filesystem::path& path) {
  const std::string number = path.stem().string();
  const bool numbered = number.size() >= 6 && std::all_of(number.begin(), number.end(), [](char c) {
                          return '0' <= c && c <= '9';
                        });
  std::error_code error;
  const bool exr = path.extension() == ".exr";
  if ((!exr && path.extension() != ".png") ||
      !std::filesystem::is_regular_file(std::filesystem::symlink_status(path, error))) {
    return false;
  }
  if (!numbered) {
    constexpr std::size_t searched = 512;  // A batch's mark may follow the tag.
    const std::string bytes = exr ? last_bytes(path, searched) : first_bytes(path, searched);
    return bytes.find(name_tag(path)) != std::string::npos;
  }
  if (exr) {
    const std::string writer = std::string(kWriter).append(kExrSoftware);
    return first_bytes(path, kExrHeader).find(writer) != std::string::npos;
  }
  const std::string head = first_bytes(path, kFirstChunk + kSoftware.size());
  if (head.size() < kFirstChunk + kSoftware.size()) return false;
  const auto chunk = std::string_view(head).substr(kFirstChunk);
  return chunk == kSoftware || has_legacy_png_encoding(chunk);
}

}  // namespace oasis::media
