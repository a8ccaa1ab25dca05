#include "core/files/write_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <fstream>
#include <utility>

#include "core/files/bundled_models.h"
#include "core/files/copy_permissions.h"
#include "core/files/file_error.h"
#include "core/files/name_beside.h"
#include "core/files/rename_path.h"
#include "core/files/special_file.h"

namespace oasis {

WholeFile::WholeFile(const std::filesystem::path& path, std::uintmax_t bytes)
    : path_(path),
      part_(name_beside(path, ".part")),
      file_(nullptr),
      pass_(ModelWriting::Pass::Kind::write, path, bytes) {
  refuse_bundled_target(path);
  std::error_code error;
  if (is_directory(symlink_status(path, error))) {
    throw FileError(path.string() + " cannot be written", EISDIR);
  }
  file_ = std::fopen(part_.c_str(), "wbe");
  check(file_ != nullptr);
}

WholeFile::~WholeFile() {
  if (file_ != nullptr) std::fclose(file_);
  if (!part_.empty()) ::unlink(part_.c_str());
}

void WholeFile::check(bool good) const {
  if (!good) throw FileError(path_.string() + " cannot be written", errno);
}

void WholeFile::write(const void* bytes, std::size_t count) {
  if (count == 0) return;  // The data of an empty tensor is a null pointer.
  pass_.add(bytes, count);
  check(std::fwrite(bytes, 1, count, file_) == count);
}

void WholeFile::finish() {
  check(std::fflush(file_) == 0 && ::fsync(::fileno(file_)) == 0);
  check(std::fclose(std::exchange(file_, nullptr)) == 0);
  const std::filesystem::path part = std::exchange(part_, {});
  copy_permissions(path_, part);
  if (path_.parent_path().extension().string().starts_with(".part")) {
    rename_path(part, path_);  // An unfinished folder is deleted with all that it holds.
  } else {
    rename_finished(part, path_);
  }
  pass_.finish();
}

void write_file(const std::filesystem::path& path, const std::string& bytes) {
  if (names_device(path)) {
    // Reopening a redirected standard output would write at another offset than our other text.
    if (path == "/dev/stdout") return fmt::print("{}", bytes);
    if (std::ofstream(path, std::ios::app) << bytes << std::flush) return;
    throw FileError(path.string() + " cannot be written", errno);
  }
  WholeFile file(path);
  file.write(bytes.data(), bytes.size());
  file.finish();
}

void flush_to_disk(const std::filesystem::path& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return;
  const int result = ::fsync(file);
  const int reason = errno;
  ::close(file);
  if (result != 0 && (reason == EIO || reason == ENOSPC || reason == EDQUOT)) {
    throw FileError(fmt::format("cannot write {} to disk", path.string()), reason);
  }
}

}  // namespace oasis
