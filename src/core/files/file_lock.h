#pragma once

#include <filesystem>
#include <string>

namespace oasis {

/// An inter-process lock on a file. The lock is released by the destructor or when the process
/// ends, even by a crash. The file is not deleted, and keeps the text that the last holder wrote.
class FileLock {
 public:
  /// Opens the file, creating it and its folder if necessary. On failure, throws `oasis::Error`
  /// (failed) with `advice` in the message.
  explicit FileLock(std::filesystem::path path,
                    const char* advice = "choose a folder that you can write to");
  ~FileLock();
  FileLock(const FileLock&) = delete;
  FileLock& operator=(const FileLock&) = delete;

  enum class Holder { us, others, unknown };  ///< unknown: the file system has no locks
  /// Tries to take the lock without waiting, and returns who holds it.
  Holder take();

  /// Returns the contents of the lock file, up to 512 bytes.
  std::string text() const;
  /// Replaces the contents of the lock file. Returns false and sets `errno` on failure.
  bool write(const std::string& text) const;

  /// Whether this object created the lock file. Creation is exclusive even on a shared file system
  /// whose locks do not reach other machines.
  bool created() const { return created_; }
  int descriptor() const { return file_; }

 private:
  void open();

  std::filesystem::path path_;
  const char* advice_;
  int file_ = -1;
  bool created_ = false;
};

}  // namespace oasis
