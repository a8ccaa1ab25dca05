#include "result_mark.h"

#include <fmt/format.h>
#include <zlib.h>

#include <cstdint>
#include <fstream>
#include <iterator>
#include <string_view>
#include <system_error>

#include "media/image/photo_folder.h"
#include "oasis/core/error.h"
#include "stored_bytes.h"

namespace oasis::media {
namespace fs = std::filesystem;
namespace {

using std::string_view_literals::operator""sv;

constexpr auto kJpegEnd = "\xFF\xD9"sv;
constexpr auto kPngEnd = "\0\0\0\0IEND\xAE\x42\x60\x82"sv;
constexpr auto kMark = "OASIS "sv;
constexpr std::size_t kMaxTrailerBytes = 1024, kLengthDigits = 14;

/// Wraps `text` in a PNG tEXt chunk.
std::string png_text(const std::string& text) {
  const std::string chunk = "tEXtSoftware" + std::string(1, '\0') + text;
  const auto sum =
      crc32(0, reinterpret_cast<const Bytef*>(chunk.data()), static_cast<uInt>(chunk.size()));
  return big_endian(chunk.size() - 4, 4) + chunk + big_endian(sum, 4);
}

/// Wraps `text` in a JPEG comment segment.
std::string jpeg_comment(const std::string& text) {
  return "\xFF\xFE" + big_endian(text.size() + 2, 2) + text;
}

/// Wraps `text` in an MP4 or MOV `free` box, which players ignore.
std::string free_box(const std::string& text) {
  return big_endian(text.size() + 8, 4) + "free" + text;
}

/// Wraps `text` in a Matroska or WebM Void element, which players ignore.
std::string void_element(const std::string& text) {
  return "\xEC" + big_endian(0x4000U | text.size(), 2) + text;
}

/// OpenEXR needs no wrapper: its readers locate all data by offsets, and ignore trailing bytes.
std::string bare_text(const std::string& text) { return text; }

/// How a file format wraps the mark's text, and the end-of-file marker that must follow the mark.
struct MarkFormat {
  std::string (*wrap)(const std::string& text);
  std::string_view end;
};

/// Extends the Matroska Segment element to the end of the file by rewriting the 8-byte size field
/// after its ID. `head` is the start of the file before it was marked.
void lengthen_segment(std::fstream& file, const std::string& head, std::uintmax_t size) {
  const std::size_t length = head.find("\x18\x53\x80\x67\x01") + 4;
  if (length < 4 || length + 8 > head.size()) return;
  const std::uintmax_t inside = size - length - 8;
  file.seekp(static_cast<std::streamoff>(length)) << '\x01' << big_endian(inside, 7);
}

MarkFormat mark_format_of(const fs::path& file) {
  if (is_complete_png(file)) return {png_text, kPngEnd};
  const std::string begin = first_bytes(file, 8);
  if (begin.find("ftyp") == 4) return {free_box, {}};
  if (begin.starts_with("\x1A\x45\xDF\xA3")) return {void_element, {}};
  if (begin.starts_with("\x76\x2F\x31\x01")) return {bare_text, {}};
  return {jpeg_comment, kJpegEnd};
}

struct MarkedFile {
  fs::path path;
  std::uintmax_t offset = 0;  ///< added to the file's length in the mark
};

/// Returns the file that holds the mark: `result` itself, or the last frame of an image sequence.
/// The file count gives that frame's name, or else the offset, so a sequence that has lost a frame
/// has no mark.
MarkedFile marked_file(const fs::path& result) {
  std::error_code error;
  if (!fs::is_directory(result, error)) return {result};
  fs::path last;
  std::uintmax_t count = 0;
  for (const auto& entry : fs::directory_iterator(result, error)) {
    if (count++ == 0 || natural_less(last.string(), entry.path().string())) last = entry.path();
  }
  for (const char* extension : {"exr", "png"}) {
    const fs::path numbered = result / fmt::format("{:06d}.{}", count, extension);
    if (fs::exists(numbered, error)) return {numbered};
  }
  return {last, count};
}

}  // namespace

bool is_complete_png(const fs::path& path) { return last_bytes(path, kPngEnd.size()) == kPngEnd; }

void mark_result(const fs::path& result, const std::string& work) {
  const auto [path, offset] = marked_file(result);
  const std::uintmax_t size = fs::file_size(path);
  const MarkFormat mark_format = mark_format_of(path);
  const auto marked = [&](std::uintmax_t length) {
    return mark_format.wrap(fmt::format("{}{} {:0{}}", kMark, work, length, kLengthDigits));
  };
  const std::string head = first_bytes(path, 128);
  std::fstream file(path, std::ios::binary | std::ios::in | std::ios::out);
  file.seekp(static_cast<std::streamoff>(size - mark_format.end.size()));
  const std::uintmax_t length = size + marked(0).size();
  file << marked(length + offset) << mark_format.end;
  if (mark_format.wrap == void_element) lengthen_segment(file, head, length);
  file.flush();
  if (!file) throw Error(fmt::format("cannot write {}; is the disk full?", path.string()));
}

std::string stored_fingerprint(const fs::path& result) {
  const auto [path, offset] = marked_file(result);
  std::error_code error;
  const std::uintmax_t size = fs::file_size(path, error);
  if (error) return {};
  const std::string end = last_bytes(path, kMaxTrailerBytes);
  const std::size_t length = end.rfind(fmt::format(" {:0{}}", size + offset, kLengthDigits));
  if (length == std::string::npos) return {};
  const std::size_t mark = end.substr(0, length).rfind(kMark);
  if (mark == std::string::npos) return {};
  return end.substr(mark + kMark.size(), length - mark - kMark.size());
}

}  // namespace oasis::media
