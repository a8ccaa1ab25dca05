#pragma once

#include <filesystem>
#include <string>

namespace oasis {

/// A lock between processes, by a file. It ends with its process, however that ends; the file
/// stays, and holds what the last one has written of itself.
class FileLock {
 public:
  /// Makes the file, and its folder, if need be. `oasis::Error` (failed), with `advice`, if it
  /// cannot.
  explicit FileLock(std::filesystem::path path,
                    const char* advice = "choose a folder that you can write to");
  ~FileLock();
  FileLock(const FileLock&) = delete;
  FileLock& operator=(const FileLock&) = delete;

  enum class Holder { us, others, unknown };  ///< unknown: the file system has no locks
  /// Takes the lock if nobody has it.
  Holder take();

  /// What is written in the file.
  std::string text() const;
  /// Replaces it; false, with `errno`, if that fails.
  bool write(const std::string& text) const;

  /// Whether this object created the file. Unlike the lock, that is exclusive across machines on
  /// every file system.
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
