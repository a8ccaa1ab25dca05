#include "core/files/copy_bytes.h"

#include <fmt/format.h>

#include <cerrno>
#include <cstddef>
#include <fstream>
#include <string>
#include <system_error>
#include <vector>

#include "core/files/file_error.h"
#include "core/files/write_file.h"
#include "oasis/core/error.h"

namespace oasis {
namespace fs = std::filesystem;

void copy_bytes(const fs::path& from, const fs::path& to) {
  const std::string what = fmt::format("{} cannot be copied to {}", from.string(), to.string());
  std::error_code error;
  const fs::file_status status = fs::status(from, error);
  if (error) throw FileError(what, error.value());
  if (fs::is_directory(status)) {
    fs::create_directory(to, error);
    if (error) throw FileError(what, error.value());
    fs::directory_iterator entry(from, error);
    for (; !error && entry != fs::directory_iterator(); entry.increment(error)) {
      copy_bytes(entry->path(), to / entry->path().filename());
    }
    if (error) throw FileError(what, error.value());
  } else if (fs::is_regular_file(status)) {
    std::ifstream source(from, std::ios::binary);
    if (!source) throw FileError(what, errno);
    const std::uintmax_t size = fs::file_size(from, error);
    WholeFile copy(to, error ? 0 : size);
    std::vector<char> block(std::size_t{1} << 20);
    while (source) {
      source.read(block.data(), std::ssize(block));
      if (source.bad()) throw FileError(what, errno);
      copy.write(block.data(), static_cast<std::size_t>(source.gcount()));
    }
    copy.finish();
  } else {
    throw Error(what + ": it is neither a file nor a folder");
  }
  // Ignore errors, since some file systems cannot set permissions.
  std::error_code refused;
  fs::permissions(to, status.permissions(), refused);
}

}  // namespace oasis
