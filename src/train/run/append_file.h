#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

namespace oasis::train {

/// An append-only file. Data that cannot be written, as on a full disk, is kept in memory and
/// written later, so that the file has no gaps.
class AppendFile {
 public:
  /// Truncates the file to `size` bytes and opens it for appending. Creates the file and its folder
  /// if necessary. Throws `oasis::Error` on failure.
  AppendFile(std::filesystem::path path, std::uint64_t size);
  ~AppendFile();
  AppendFile(const AppendFile&) = delete;
  AppendFile& operator=(const AppendFile&) = delete;

  /// Buffers one record until `flush`.
  void write(const std::string& bytes);
  void flush();

 private:
  std::filesystem::path path_;
  int file_ = -1;
  std::string waiting_;
  bool last_write_failed_ = false;  ///< the last write failed, and a warning has been logged
};

}  // namespace oasis::train
