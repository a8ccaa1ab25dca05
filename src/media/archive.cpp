#include "media/archive.h"

#include <fmt/format.h>

#include <array>
#include <system_error>

#include "media/stored_bytes.h"
#include "oasis/core/error.h"

namespace oasis::media {

std::string explain_archive(const std::filesystem::path& name, std::string_view start) {
  using std::string_view_literals::operator""sv;
  struct Signature {
    std::size_t offset;
    std::string_view bytes;
    const char* format;
  };
  static constexpr std::array<Signature, 10> kSignatures = {{{0, "PK\x03\x04", "zip"},
                                                             {0, "PK\x07\x08", "zip"},
                                                             {257, "ustar\0"sv, "tar"},
                                                             {257, "ustar  \0"sv, "tar"},
                                                             {0, "\x1F\x8B\x08", "gzip"},
                                                             {4, "1AY&SY", "bzip2"},
                                                             {0, "\xFD\x37zXZ", "xz"},
                                                             {0, "\x28\xB5\x2F\xFD", "zstd"},
                                                             {0, "7z\xBC\xAF\x27\x1C", "7z"},
                                                             {0, "Rar!\x1A\x07", "RAR"}}};
  for (const auto& [offset, bytes, format] : kSignatures) {
    if (start.find(bytes, offset) != offset) continue;
    return fmt::format("{} is an archive ({}): extract it first", name.string(), format);
  }
  if (name.filename() != "data.mdb" && start.find("\xDE\xC0\xEF\xBE", 16) != 16) return {};
  return name.string() +
         " is an LMDB database, which is not supported: use the images that it was made from";
}

void refuse_archive(const std::filesystem::path& path) {
  if (std::error_code error; !is_regular_file(path, error)) return;
  const std::string reason = explain_archive(path, first_bytes(path, kArchiveHeaderBytes));
  if (!reason.empty()) throw Error(ExitCode::unreadable_input, reason);
}

}  // namespace oasis::media
